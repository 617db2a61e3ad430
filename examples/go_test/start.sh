#!/bin/sh
set -e
cd "$(dirname "$0")"
exec go test -count=1 -v .
