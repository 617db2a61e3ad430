#!/bin/sh
set -e
cd "$(dirname "$0")"
exec mvn --batch-mode --no-transfer-progress test
