"""Uses the open desk as a clerk does in a browser. It is the function `desk` of checks.txt.

desk read PAGE                        prints the page's text, once no task runs on it
desk find TEXT...                     follows links until each text was on some page
desk save PAGE LINK                   prints the files behind the page's links that match the pattern LINK
desk send PAGE STEP [NAME=VALUE]...   sends the page's first form whose address ends with STEP, confirms the reviews
                                      that follow, and prints the last page's text
"""

from __future__ import annotations

import html
import os
import re
import sys
import time
from collections.abc import Iterator
from contextlib import closing
from html.parser import HTMLParser
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlencode, urlsplit

#: `find` gives up after this many pages. The stored desks have fewer.
MAX_PAGES = 100
BOUNDARY = "a-boundary-that-no-field-contains"
Fields = list[tuple[str, str]]


class Forms(HTMLParser):
    """The address of each form on a page, and the fields that it sends by default."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.all: list[tuple[str, Fields]] = []
        self.select = ""
        self.is_first_option = False
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = {name: value or "" for name, value in attrs}
        if tag == "form":
            self.all.append((attributes.get("action", ""), []))
        fields = self.all[-1][1] if self.all else []
        kind = attributes.get("type")
        value = attributes.get("value", "")
        is_unchecked = kind in ("checkbox", "radio") and "checked" not in attributes
        if tag == "select":
            self.select = attributes.get("name", "")
            self.is_first_option = True
            fields.append((self.select, ""))
        elif tag == "option" and self.select and (self.is_first_option or "selected" in attributes):
            fields[-1] = (self.select, value)
            self.is_first_option = False
        elif tag == "input" and "name" in attributes and kind != "file" and not is_unchecked:
            fields.append((attributes["name"], value))

    def handle_endtag(self, tag: str) -> None:
        if tag == "select":
            self.select = ""


class Browser:
    def __init__(self, login_file: Path) -> None:
        action, fields = Forms(login_file.read_text(encoding="utf-8")).all[0]
        self.url = urlsplit(action)
        self.cookie = ""
        self.path = "/"
        self.request(self.url.path, urlencode(fields).encode(), "application/x-www-form-urlencoded")

    def request(self, path: str, body: bytes | None = None, content_type: str = "") -> tuple[int, bytes]:
        """Returns the status and the content of the response, after all redirections."""
        headers = {"Origin": f"http://{self.url.netloc}", "Cookie": self.cookie, "Content-Type": content_type}
        with closing(HTTPConnection("127.0.0.1", self.url.port)) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers | {"Host": self.url.netloc})
            response = connection.getresponse()
            content = response.read()
        self.cookie = response.getheader("set-cookie", self.cookie).partition(";")[0]
        if location := response.getheader("location"):
            return self.request(location.partition("#")[0])
        self.path = path
        return response.status, content

    def get(self, path: str) -> str:
        return self.request(path)[1].decode(errors="replace")

    def read(self, path: str) -> str:
        while "data-busy" in (page := self.get(path)):
            time.sleep(0.3)
        return page

    def pages(self) -> Iterator[str]:
        """All pages that links lead to."""
        paths = ["/"]
        for path in paths:
            page = self.get(path)
            yield html.unescape(page)
            paths += [link for link in links(page) if link not in paths][: MAX_PAGES - len(paths)]

    def find(self, texts: list[str]) -> None:
        for page in self.pages():
            texts = [text for text in texts if text not in page]
            if not texts:
                return
        sys.exit(f"error: no page shows {texts}")

    def save(self, path: str, pattern: str) -> bytes:
        matching = [link for link in links(self.read(path)) if re.search(pattern, link)]
        if not matching:
            sys.exit(f"error: {path} has no link {pattern}")
        return b"".join(self.request(link)[1] for link in matching)

    def send(self, path: str, step: str, entered: Fields) -> str:
        page = self.read(path)
        forms = [form for form in Forms(page).all if form[0].endswith(f"/{step}")]
        if not forms:
            sys.exit(f"error: {path} has no form {step}: {visible_text(page)}")
        action, fields = forms[0]
        fields = [field for field in fields if field[0] not in dict(entered)] + entered
        while True:
            status, content = self.request(action, multipart(fields), f"multipart/form-data; boundary={BOUNDARY}")
            page = content.decode(errors="replace")
            if status != 200:
                sys.exit(f"error: the desk refuses {action}: {visible_text(page)}")
            if self.path.startswith("/question/"):
                sys.exit(f"error: the desk asks about stored data: {visible_text(page)}")
            if not self.path.startswith("/check/"):
                return page if self.path == action else self.read(self.path)
            action, fields = Forms(page).all[-1]


def multipart(fields: Fields) -> bytes:
    header = f"--{BOUNDARY}\r\nContent-Disposition: form-data"
    parts = "".join(f'{header}; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields)
    return f"{parts}--{BOUNDARY}--\r\n".encode()


def links(page: str) -> list[str]:
    return list(dict.fromkeys(map(html.unescape, re.findall(r'<a [^>]*href="(/[^"#]*)', page))))


def visible_text(page: str) -> str:
    main_part = page[max(page.find("<main"), 0) :]
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", main_part)).split())


def main(command: str, *arguments: str) -> None:
    browser = Browser(Path(os.environ["DESK_LOGIN"]))
    if command == "read":
        print(visible_text(browser.read(*arguments)))
    elif command == "find":
        browser.find(list(arguments))
    elif command == "save":
        sys.stdout.buffer.write(browser.save(*arguments))
    elif command == "send":
        path, step, *fields = arguments
        print(visible_text(browser.send(path, step, [field.partition("=")[::2] for field in fields])))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(*sys.argv[1:])
