// The first script of the page, in the oldest JavaScript: what must work before, or without, the
// rest.
(function () {
  // Some programs that pass links on turn their # into %23, which then seems to be a folder.
  var at = location.pathname.indexOf("/%23/");
  if (at >= 0 && history.replaceState) {
    history.replaceState(null, "", location.pathname.slice(0, at + 1) + location.search + "#" + location.pathname.slice(at + 4));
  }
  // The page's policy allows 'unsafe-eval', because old browsers run no WebAssembly without it. Policies only add up, so
  // the strict one is tried in an empty frame, and added wherever WebAssembly runs under it.
  function restrict(page) {
    var policy = page.createElement("meta");
    policy.httpEquiv = "Content-Security-Policy";
    policy.content = "script-src 'unsafe-inline' 'self' 'wasm-unsafe-eval'";
    page.head.appendChild(policy);
  }
  function needsEval() {
    var frame = document.documentElement.appendChild(document.createElement("iframe"));
    try {
      restrict(frame.contentDocument);
      var inner = frame.contentWindow.WebAssembly;
      try {
        return !new inner.Instance(new inner.Module(new Uint8Array([0, 97, 115, 109, 1, 0, 0, 0])));
      } catch (refused) {
        return true;
      }
    } catch (unknown) {
      return false;
    } finally {
      frame.parentNode.removeChild(frame);
    }
  }
  if (document.head && !needsEval()) restrict(document);

  var link = location.href;
  function old() {
    var page = document.getElementById("page");
    if (!page || document.documentElement.getAttribute("data-started")) return;
    page.innerHTML =
      "<main><h1>请更新浏览器</h1><p>这个浏览器太旧，无法核对结果。请用别的浏览器或别的手机打开下面的链接。" +
      "也可以向发给您链接的单位询问结果，或索取纸质通行码。</p>" +
      '<div lang="en"><h1>Please update your browser</h1>' +
      "<p>This one is too old to check results. Open the link below in another browser, or on another phone. " +
      "Or ask the office that gave it to you for your result, or for a pass on paper.</p></div>" +
      '<p class="code" id="link"></p></main>';
    document.getElementById("link").appendChild(document.createTextNode(link));
  }
  // Old browsers cannot read the next script, which is an error, or do not run it at all.
  window.onerror = old;
  if (document.addEventListener) document.addEventListener("DOMContentLoaded", old);
  else window.onload = old;
})();
