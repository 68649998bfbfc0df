# shellcheck shell=bash
# Finds or installs the browsers of the tests. Sourced after lib.sh.
#
# Debian has packages of both. Ubuntu has only snaps, which can't start in the tests' namespaces or read their temporary
# folders, so other systems get the makers' builds. The lock file of tests/browser pins that of Chromium.

FIREFOX_DOWNLOAD=esr_153.9.0esr
# What the downloaded browsers need on Ubuntu 24.04.
BROWSER_LIBRARIES=(:libgtk-3-0t64 :libasound2t64 :libnss3 :libgbm1 :libx11-xcb1 :fonts-dejavu-core xz:xz-utils)

is_debian() { grep -qsx ID=debian /etc/os-release; }

# find_browser VARIABLE COMMAND…: exports the variable with the full path of its value, or else of the first usable command.
find_browser() {
  local path
  if [ -n "${!1:-}" ]; then
    path=$(type -P "${!1}") || die "$1=${!1} is not a program: correct the path, or unset $1 to install a browser"
    export "$1=$(realpath -s "$path")"
    return
  fi
  while read -r path; do
    if [[ $path != /snap/* ]] && ! grep -qI /snap/bin/ "$path"; then export "$1=$path" && return; fi
  done < <(type -aP "${@:2}")
}

find_browsers() {
  find_browser CHROMIUM chromium chromium-browser google-chrome
  find_browser FIREFOX firefox-esr firefox
}

# browser_packages: prints what the browsers that find_browsers has not found need, for `packages`.
browser_packages() {
  if is_debian; then
    [ -n "${CHROMIUM:-}" ] || echo :chromium
    [ -n "${FIREFOX:-}" ] || echo :firefox-esr
  elif [[ -z ${CHROMIUM:-} || -z ${FIREFOX:-} ]] && have apt-get; then
    printf '%s\n' "${BROWSER_LIBRARIES[@]}"
  fi
}

# These two print the browser's path, and download it only if it is missing.
download_chromium() (
  export PLAYWRIGHT_BROWSERS_PATH=$TOOLS/chromium
  cd "$ROOT/tests/browser" && node_modules/.bin/playwright-core install --no-shell chromium >&2 &&
    node -p 'require("playwright-core").chromium.executablePath()'
)
download_firefox() {
  "$ROOT/tests/browser/node_modules/.bin/browsers" install "firefox@$FIREFOX_DOWNLOAD" --path "$TOOLS/firefox" --format '{{path}}'
}

# need_browsers: installs what is missing, and exports CHROMIUM and FIREFOX.
need_browsers() {
  local missing
  find_browsers
  mapfile -t missing < <(browser_packages)
  packages "${missing[@]}"
  npm_packages tests/browser
  find_browsers
  CHROMIUM=${CHROMIUM:-$(download_chromium)} || die "could not download Chromium: install it (not as a snap), and set CHROMIUM to its path"
  FIREFOX=${FIREFOX:-$(download_firefox)} || die "could not download Firefox: install it (not as a snap), and set FIREFOX to its path"
  export CHROMIUM FIREFOX
}
