# shellcheck shell=bash
# Functions that the scripts share: to find, install and build what they need. Sourced, never run.
#
# Each function prints what it is about to install or build, and skips what is up to date. When nothing is missing, none
# of them uses the network.

# This comes first, because the Bash of other systems may not understand the rest.
if [ "$(uname -s)" != Linux ]; then
  echo "${SCRIPT:-plenary}: error: Plenary runs only on Linux, not on $(uname -s): run this in a virtual machine with Debian or" \
    "Ubuntu, such as Lima on macOS or WSL 2 on Windows" >&2
  exit 1
fi

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
RUST_FLOOR=1.100.0
NODE_FLOOR=26
# Not 3.15, for which onnxruntime and livekit-blingfire have no builds yet.
PYTHON_FLOOR=3.14
# Exactly this one: later versions take `--config` in another position.
DENY_VERSION=0.19.0
NEXTEST_VERSION=0.9.132
# Only for a machine without a suitable Node.js.
NODE_VERSION=26.10.0
MODEL_SERVERS=(whisper.cpp=1.8.3 'llama.cpp=9222=cpu_*')
STAMPS=$ROOT/.run/stamps
TOOLS=$ROOT/.run/tools
CI_CACHE=${PLENARY_CI_CACHE:-${HOME:-/root}/.cache/plenary-ci}
# Debian leaves these folders out of an ordinary user's PATH.
PATH=$PATH:/usr/sbin:/sbin
# Outside the checkout, pyenv would choose another Python than the one that the packages were installed for.
[ ! -f "$ROOT/.python-version" ] || export PYENV_VERSION=${PYENV_VERSION:-$(<"$ROOT/.python-version")}

say() { printf '%s: %s\n' "${SCRIPT:-plenary}" "$*" >&2; }
die() {
  say "error: $*"
  exit 1
}
have() { command -v "$1" >/dev/null 2>&1; }
# Without dpkg there is no way to tell, so the program that needs the package has to report it.
have_package() { ! have dpkg-query || [[ $(dpkg-query -W -f='${Status}' "$1" 2>/dev/null) = *' ok installed'* ]]; }

# at_least FLOOR VERSION
at_least() { [ "$(printf '%s\n%s\n' "$1" "$2" | sort -V | head -n 1)" = "$1" ]; }

# packages COMMAND:PACKAGE…: installs the Debian packages of all commands that are missing. A library has no COMMAND.
packages() {
  local pair name missing=() names=()
  for pair in "$@"; do
    name=${pair%%:*}
    if [ -n "$name" ]; then have "$name"; else have_package "${pair#:}"; fi && continue
    names+=("${name:-${pair#:}}")
    missing+=("${pair#*:}")
  done
  [ ${#missing[@]} -eq 0 ] && return
  have apt-get || die "missing: ${names[*]}; install them with the package manager of this system and try again"
  [ "$(id -u)" = 0 ] || die "missing: ${names[*]}; installing needs root: run 'sudo apt-get install --no-install-recommends ${missing[*]}' and try again"
  say "installing ${missing[*]}"
  local log=$ROOT/.run/apt.log
  mkdir -p "$ROOT/.run"
  if ! DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${missing[@]}" >"$log" 2>&1 </dev/null; then
    apt-get update >"$log" 2>&1 </dev/null || true
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${missing[@]}" >>"$log" 2>&1 </dev/null ||
      die "could not install ${missing[*]}: $(tail -n 1 "$log") (full log: $log)"
  fi
}

need_rust() {
  have cargo || die "missing: cargo $RUST_FLOOR or newer; install Rust (https://rustup.rs) and try again"
  local version
  version=$(rustc --version | cut -d' ' -f2)
  at_least "$RUST_FLOOR" "$version" || die "rustc $version is too old: $RUST_FLOOR or newer is needed (rustup update)"
  version=$(python3 --version | cut -d' ' -f2)
  at_least "$PYTHON_FLOOR" "$version" || die "missing: Python $PYTHON_FLOOR or newer as python3; install it (https://www.python.org) and try again"
  packages cc:build-essential
  # Debian's gcc only recommends the C library's headers.
  cc -E - <<<'#include <stdio.h>' >/dev/null 2>&1 || packages :libc6-dev
}

# conda_forge NAME VERSION [FOLDER]: installs a program to .run/tools/FOLDER, by default NAME. Fails without micromamba.
conda_forge() {
  local to=${TOOLS:?}/${3:-$1}
  rm -rf "$to"
  have micromamba && micromamba create --quiet --yes --prefix "$to" -c conda-forge "$1=$2" </dev/null >&2
}

# need_micromamba PROGRAM: for a program that only conda-forge has.
need_micromamba() {
  have micromamba || die "missing: micromamba, which installs $1 from conda-forge; install it" \
    "(https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html) and try again"
}

# need_keycloak: unpacks Keycloak to .run/keycloak.
need_keycloak() {
  local version=26.7.3 to=$ROOT/.run/keycloak
  up_to_date keycloak $version "$to/bin/kc.sh" && return
  say "installing Keycloak $version to .run"
  rm -rf "$to" && mkdir -p "$to" || exit
  mvn -q -B dependency:copy "-Dartifact=org.keycloak:keycloak-quarkus-dist:$version:tar.gz" "-DoutputDirectory=$to" </dev/null >&2 ||
    die "could not download Keycloak (is Maven Central reachable?)"
  tar -xzf "$to"/*.tar.gz -C "$to" --strip-components=1 && rm "$to"/*.tar.gz && stamp keycloak $version
}

# pip_install FOLDER ARGUMENT…: installs Python packages to an emptied folder.
pip_install() {
  python3 -m pip --version >/dev/null 2>&1 || packages pip3:python3-pip
  rm -rf "$1" && mkdir -p "$1"
  python3 -m pip install --quiet --disable-pip-version-check --no-warn-conflicts --root-user-action=ignore --target "$@" </dev/null >&2
}

# cargo_tool NAME VERSION [OPTION…]: installs a program to .run/tools/NAME/bin. The options go to `cargo install`.
cargo_tool() {
  up_to_date "$1" "$2" "$TOOLS/$1/bin/$1" && return
  say "installing $1 $2; without micromamba, this compiles it for a few minutes"
  conda_forge "$1" "$2" ||
    CARGO_PROFILE_DEV_DEBUG=false cargo install --quiet --locked --debug --root "$TOOLS/$1" "$1@$2" "${@:3}" </dev/null >&2 ||
    die "could not install $1 $2 (is the crate registry reachable?)"
  stamp "$1" "$2"
}

# need_node: if the machine's Node.js can't build the web client, installs one to .run/tools and puts it on the PATH.
need_node() {
  have npm && at_least "$NODE_FLOOR" "$(node -p process.versions.node 2>/dev/null)" && return
  local to=$TOOLS/nodejs
  # Not `bin`, in which conda-forge also has programs such as openssl.
  PATH=$to/commands:$PATH
  up_to_date nodejs "$NODE_VERSION" "$to/commands/node" && return
  say "installing Node.js $NODE_VERSION to .run/tools, since the web client needs npm and Node.js $NODE_FLOOR or newer"
  conda_forge nodejs "$NODE_VERSION" || die "could not install Node.js, which needs micromamba: install it from https://nodejs.org and try again"
  mkdir "$to/commands"
  ln -s ../bin/node ../bin/npm "$to/commands"
  stamp nodejs "$NODE_VERSION"
}

# need_ffmpeg VERSION…: installs each version's ffmpeg and ffprobe to .run/tools/ffmpeg-VERSION/commands.
need_ffmpeg() {
  local version name
  for version in "$@"; do
    name=ffmpeg-$version
    up_to_date "$name" "$version" "$TOOLS/$name/commands/ffmpeg" && continue
    need_micromamba "ffmpeg $version"
    say "installing ffmpeg $version to .run/tools"
    # The other builds lack libx264.
    conda_forge ffmpeg "$version.*=gpl_*" "$name" || die "could not install ffmpeg $version (is conda-forge reachable?)"
    mkdir "$TOOLS/$name/commands"
    ln -s ../bin/ffmpeg ../bin/ffprobe "$TOOLS/$name/commands"
    stamp "$name" "$version"
  done
}

# digest FOLDER [PATTERN]: a hash of the source files in a folder, without build output and the names that match.
digest() {
  (cd "$1" && find . \( -name node_modules -o -name dist -o -name "${2:-}" \) -prune -o -type f -print0 | LC_ALL=C sort -z |
    xargs -0 sha256sum | sha256sum | cut -d' ' -f1)
}

# up_to_date NAME HASH PATH: whether PATH is there and was built from what has this hash. If not, that is forgotten first: a
# build that fails can leave something else there.
up_to_date() {
  [ -e "$3" ] && [ "$(cat "$STAMPS/$1" 2>/dev/null)" = "$2" ] && return
  rm -f "$STAMPS/$1"
  return 1
}
# stamp NAME HASH: records what something was built from.
stamp() { mkdir -p "$STAMPS" && printf '%s\n' "$2" >"$STAMPS/$1"; }

# npm_packages FOLDER: runs npm ci, unless the installed packages match the lock file.
npm_packages() {
  local name=npm-${1//\//-} hash
  need_node
  hash=$(node --version)-$(sha256sum "$ROOT/$1/package-lock.json" | cut -d' ' -f1)
  up_to_date "$name" "$hash" "$ROOT/$1/node_modules" && return
  say "installing the npm packages of $1; this can take a minute"
  (cd "$ROOT/$1" && npm ci --no-audit --no-fund --loglevel=error </dev/null >&2) || die "npm ci in $1 failed (is the package registry reachable?)"
  stamp "$name" "$hash"
}

# python_packages FOLDER/NAME.txt: installs the packages that this file in tests lists, to .run/FOLDER/NAME.
python_packages() {
  local name=${1%.txt} hash
  local to=$ROOT/.run/$name
  # A file can include the others of its folder, and that of speech.
  hash=$(python3 --version)-$(cat "$ROOT/tests/${1%/*}"/*.txt "$ROOT/tests/speech/requirements.txt" | sha256sum | cut -d' ' -f1)
  up_to_date "${name//\//-}" "$hash" "$to" && return
  say "installing the packages of tests/$1"
  pip_install "$to" -r "$ROOT/tests/$1" || die "could not install tests/$1 (is PyPI reachable?)"
  stamp "${name//\//-}" "$hash"
}

# test_packages NAME: installs the Python and npm packages that tests/NAME lists, to .run/NAME.
test_packages() {
  local from=$ROOT/tests/$1 to=$ROOT/.run/$1 hash
  hash=$(python3 --version)-$(node --version)-$(digest "$from")
  up_to_date "$1" "$hash" "$to/node_modules" && return
  say "installing the packages of tests/$1"
  rm -rf "$to"
  pip_install "$to/python" -r "$from/requirements.txt" || die "could not install tests/$1/requirements.txt (is PyPI reachable?)"
  cp "$from/package.json" "$from/package-lock.json" "$to"
  (cd "$to" && npm ci --no-audit --no-fund --loglevel=error </dev/null >&2) || die "npm ci for tests/$1 failed (is the package registry reachable?)"
  stamp "$1" "$hash"
}

# speech_models MODEL…: downloads models for speech recognition to .run/models, with the client of Hugging Face.
speech_models() {
  local model missing=()
  for model in "$@"; do
    [ -f "$ROOT/.run/models/$model/complete" ] || missing+=("$model")
  done
  [ ${#missing[@]} -eq 0 ] && return
  python_packages speech/requirements.txt
  for model in "${missing[@]}"; do
    say "downloading the speech model $model"
    HF_HUB_DISABLE_PROGRESS_BARS=1 PYTHONPATH=$ROOT/.run/speech/requirements python3 "$ROOT/tests/speech/fetch.py" "$ROOT/.run/models" "$model" </dev/null >&2 ||
      die "could not download $model (is huggingface.co reachable?)"
    touch "$ROOT/.run/models/$model/complete"
  done
}

# need_model_servers: installs whisper.cpp and llama.cpp to .run/tools, and converts a model for each in .run/models.
need_model_servers() {
  local server name hash
  for server in "${MODEL_SERVERS[@]}"; do
    name=${server%%=*}
    up_to_date "$name" "$server" "$TOOLS/$name" && continue
    need_micromamba "$name"
    say "installing $name to .run/tools"
    conda_forge "$name" "${server#*=}" || die "could not install $name (is conda-forge reachable?)"
    stamp "$name" "$server"
  done
  speech_models openai/whisper-tiny
  hash=$(digest "$ROOT/tests/model-servers")
  up_to_date converted-models "$hash" "$ROOT/.run/models/llama.gguf" && return
  python_packages model-servers/requirements.txt
  say "downloading a language model, and converting the models for whisper.cpp and llama.cpp"
  HF_HUB_DISABLE_PROGRESS_BARS=1 PYTHONPATH=$ROOT/.run/model-servers/requirements python3 "$ROOT/tests/model-servers/convert.py" "$ROOT/.run/models" </dev/null >&2 ||
    die "could not download and convert the models (is huggingface.co reachable?)"
  stamp converted-models "$hash"
}

# linters: installs ruff, mypy and cargo-deny under .run, and puts them on the PATH.
linters() {
  python_packages checks/requirements.txt
  cargo_tool cargo-deny "$DENY_VERSION"
  PATH=$ROOT/.run/checks/requirements/bin:$TOOLS/cargo-deny/bin:$PATH
}

# need_nextest: installs cargo-nextest and puts it on the PATH, unless the machine has a recent one.
need_nextest() {
  at_least "$NEXTEST_VERSION" "$(cargo-nextest --version 2>/dev/null | awk 'NR == 1 { print $2 }')" && return
  cargo_tool cargo-nextest "$NEXTEST_VERSION" --no-default-features
  PATH=$TOOLS/cargo-nextest/bin:$PATH
}

# offer_to_ci: lets the next .ci/run start from what this checkout has built. It is only a shortcut, so it may fail.
offer_to_ci() { [ -n "${CI:-}" ] || { mkdir -p "$CI_CACHE" && ln -sfn "$ROOT" "$CI_CACHE/checkout"; } 2>/dev/null || true; }

# sources PATTERN INTERPRETER: the files that match the pattern or are scripts for the interpreter, except those in scripts/unchecked.txt.
sources() {
  (cd "$ROOT" && {
    git ls-files --cached --others --exclude-standard "$1"
    # Exits with 1 if there is no such script.
    { git grep --untracked -nI "^#!/usr/bin/env $2" || [ $? = 1 ]; } | sed -n 's/:1:#!.*//p'
  } | sort -u | grep -vxFf scripts/unchecked.txt)
}

# lint_mjs [ARGUMENT…]: runs eslint on the Node.js scripts, and on the JavaScript and TypeScript in tests.
lint_mjs() {
  (cd "$ROOT" && { sources '*.mjs' node && sources 'tests/*.ts' node; } | sort -u |
    xargs api/web/node_modules/.bin/eslint --config api/web/eslint.mjs.config.js "$@")
}

# web_digest [PATTERN]: a hash of the sources of the web client and the client library, without the names that match.
web_digest() { printf '%s-%s%s\n' "$(node --version)" "$(digest "$ROOT/api/web" "$@")" "$(digest "$ROOT/api/client" "$@")"; }

# web: builds the web client and the client library if their sources have changed.
web() {
  local hash
  need_node
  hash=$(web_digest '*.test.ts')
  # The output is part of the stamp, because `npm run build` by hand replaces it too.
  up_to_date web "$hash$(digest "$ROOT/api/web/dist" 2>/dev/null)" "$ROOT/api/web/dist/index.html" && return
  npm_packages api/web
  say "building the web client and the client library"
  (cd "$ROOT/api/web" && npm run --silent build </dev/null >&2) || die "could not build the web client"
  stamp web "$hash$(digest "$ROOT/api/web/dist")"
}

# crates: downloads the crates of Cargo.lock that are missing.
crates() {
  cargo fetch --locked --offline --manifest-path "$ROOT/Cargo.toml" >/dev/null 2>&1 </dev/null && return
  say "downloading crates"
  cargo fetch --locked --manifest-path "$ROOT/Cargo.toml" </dev/null >&2 || die "could not download the crates of Cargo.lock (is the crate registry reachable?)"
}

# profile_dir PROFILE: the folder with the build output of a cargo profile.
profile_dir() {
  local target=${CARGO_TARGET_DIR:-$ROOT/target}
  case $1 in
    dev) printf '%s/debug\n' "$target" ;;
    release | measure) printf '%s/%s\n' "$target" "$1" ;;
    *) die "--profile $1: expected 'dev' or 'release'" ;;
  esac
}

# with_progress WHAT COMMAND…: runs a cargo command that compiles, and reports its progress every few seconds, also into a log.
with_progress() {
  local -
  set -o pipefail
  CARGO_TERM_PROGRESS_WHEN=always CARGO_TERM_PROGRESS_WIDTH=120 "${@:2}" </dev/null 2>&1 |
    python3 "$ROOT/scripts/build_progress.py" "${SCRIPT:-plenary}: building $1" >&2 || die "could not build $1"
}
# cargo_build WHAT ARGUMENT…
cargo_build() { with_progress "$1" cargo build --locked --offline "${@:2}"; }

# binary PROFILE [ARGUMENT…]: builds `plenary` and sets PLENARY_BIN to its path. The arguments go to cargo and can name
# more to build. `dev` takes the features of the whole workspace, as the tests do, so that they compile nothing twice.
binary() {
  local packages=(-p plenary)
  [ "$1" != dev ] || packages=(--workspace)
  PLENARY_BIN=$(profile_dir "$1")/plenary
  export PLENARY_BIN
  cargo_build "plenary ($1)" --manifest-path "$ROOT/Cargo.toml" --profile "$1" "${packages[@]}" --bin plenary "${@:2}"
}

# loopback: brings the loopback interface up. In a new network namespace it is down.
loopback() {
  # After a plain `unshare -n`, /sys still shows the interfaces of the host, so ask the kernel.
  if have ip; then
    case $(ip -o link show lo 2>/dev/null) in *[,\<]UP[,\>]*) return ;; esac
  else
    case $(cat /sys/class/net/lo/operstate 2>/dev/null) in down) ;; *) return ;; esac
  fi
  say "bringing the loopback interface up"
  ip link set lo up || die "the loopback interface is down and bringing it up needs root: run 'ip link set lo up' as root"
}

# port_is_free PORT: whether nothing listens on this TCP port of 127.0.0.1.
port_is_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# copy_of_tree FOLDER: copies the working tree, with uncommitted changes, to a new folder.
copy_of_tree() {
  packages git:git patch:patch
  rm -rf "$1" && mkdir -p "$1"
  # With new modification times (-m): otherwise cargo would consider the build of an earlier copy up to date.
  (cd "$ROOT" && git ls-files -z --cached --others --exclude-standard | tar -c --null -T -) | tar -xm -C "$1"
}

# plant NAME FOLDER: applies a deliberate regression from tests/count/planted to a copy of the tree.
plant() {
  local patch=$ROOT/tests/count/planted/$1.patch
  [ -f "$patch" ] || die "unknown regression '$1' (available: $(cd "$ROOT/tests/count/planted" && basename -s .patch -- * | paste -sd' '))"
  patch --quiet -p1 -d "$2" <"$patch" || die "$patch does not apply to the present code; update the patch"
}
