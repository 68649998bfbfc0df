#!/bin/sh
# Builds the library, its types and its npm package, and copies them to the files that the nodes serve. `npm run build` in
# api/web runs it, with the tools of the web client.
set -eu
served=../web/dist/client
cache=../web/node_modules/.cache/plenary-client

inputs=$({
  node --version
  find . ../web/*.json ../web/*.plugin.ts -path ./dist -prune -o -type f -exec sha256sum {} + | LC_ALL=C sort
} | sha256sum)

# Most changes to the web client leave the library as it is.
if [ ! -d dist/types ] || [ "$(cat "$cache/digest" 2>/dev/null)" != "$inputs" ]; then
  rm -rf "$cache"
  mkdir -p "$cache"
  vite build
  vite build -c vite.embed.config.js
  tsc -p tsconfig.build.json
  # Node.js needs the whole names of modules, also in types.
  find dist/types -name '*.d.ts' -exec sed -i -E "s#from '(\.[^']*)'#from '\1.js'#" {} +
  mv dist/*.br dist/*.gz "$cache"
  npm pack --silent --pack-destination "$cache" >/dev/null
  mv "$cache"/*.tgz "$cache/package.tgz"
  echo "$inputs" >"$cache/digest"
fi

mkdir -p "$served"
# The web client has the same models, with the same hash in their names. Nodes serve its copy for both.
for file in dist/*.* "$cache"/*.br "$cache"/*.gz "$cache/package.tgz"; do
  [ -e "../web/dist/assets/${file##*/}" ] || cp "$file" "$served"
done
