#!/bin/sh
# Builds the library, its types and its npm package, and copies them to the files that the nodes serve. `npm run build` in
# api/web runs it, with the tools of the web client.
set -eu
served=../web/dist/client

vite build
tsc -p tsconfig.build.json
# Node.js needs the whole names of modules, also in types.
find dist/types -name '*.d.ts' -exec sed -i -E "s#from '(\.[^']*)'#from '\1.js'#" {} +

mkdir -p "$served"
# The web client has the same models, with the same hash in their names. Nodes serve its copy for both.
for file in dist/*.*; do
  [ -e "../web/dist/assets/${file#dist/}" ] || cp "$file" "$served"
done
rm dist/*.br dist/*.gz
npm pack --silent --pack-destination dist >/dev/null
mv dist/*.tgz "$served/package.tgz"
