# Compiles crates to WebAssembly, for web/build and clients/javascript/build. It is sourced in the folder web/, by scripts
# that define say and lacks; lacks ends them.

wasm=wasm32-unknown-unknown

# Checks that Node, npm, Rust's standard library for wasm32 and clang are there, and installs what package-lock.json names.
# With "yes", Debian's packages of Node and npm are installed, too.
prepare() {
  if [ -n "${1-}" ]; then
    command -v npm >/dev/null || (../tools/setup --packages nodejs npm) || true
  fi
  command -v node >/dev/null || lacks "Node is missing: apt-get install nodejs npm, or run web/build --install"
  command -v npm >/dev/null || lacks "npm is missing: apt-get install npm, or run web/build --install"
  [ "$(node -p 'process.versions.node.split(".")[0]')" -ge 18 ] ||
    lacks "Node $(node --version) is too old: 18 or later is needed, from https://nodejs.org"
  if [ ! -d "$(rustc --print sysroot)/lib/rustlib/$wasm" ]; then
    say "installing Rust's standard library for $wasm"
    rustup target add "$wasm" || lacks "Rust lacks $wasm: install Rust from https://rustup.rs, or your system's package of that library"
  fi
  command -v clang >/dev/null || lacks "clang is missing, which compiles blst for $wasm: apt-get install clang"
  if ! cmp -s package-lock.json node_modules/.built-from; then
    npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error >&2 ||
      lacks "npm could not install what web/package-lock.json names; its reason stands above"
    cp package-lock.json node_modules/.built-from
  fi
}

# Compiles a crate: compile cairn-web. Afterwards $program is the file.
compile() {
  # No path of this machine is in the program, because it would change the page's hash. Cargo names
  # the clone's files by relative paths. A flag with the clone's path would keep other clones from reusing the libraries.
  local blst flags
  # The name of the folder with all crates depends on the registry or mirror.
  blst=$(../tools/scripts/crate-folder blst)
  flags="--remap-path-prefix=${blst%/*}=/crates"$'\x1f'"--remap-path-prefix=$(rustc --print sysroot)=/rust"
  program="${CARGO_TARGET_DIR:-../target}/$wasm/web/${1//-/_}.wasm"
  CARGO_ENCODED_RUSTFLAGS=$flags cargo build --quiet --locked --profile web --target "$wasm" -p "$1"
}

# Writes the JavaScript and the types of $program into a folder.
bind() {
  local bindgen="${CARGO_TARGET_DIR:-../target}/debug/cairn-web-bindgen"
  # One that was built for another version of wasm-bindgen fails.
  if [ ! -x "$bindgen" ] || ! "$bindgen" "$program" "$1" 2>/dev/null; then
    (cd .. && cargo build --quiet --locked -p cairn-web-bindgen)
    "$bindgen" "$program" "$1"
  fi
}
