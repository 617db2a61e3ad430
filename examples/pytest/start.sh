#!/bin/sh
# Installs pytest and the client into this folder on the first start, and runs the test.
set -e
cd "$(dirname "$0")"
[ -d .packages ] || python3 -m pip install --quiet --disable-pip-version-check --no-compile \
  --target .packages -r requirements.txt
export PYTHONPATH=.packages
exec python3 -B -m pytest --quiet -p no:cacheprovider
