#!/bin/bash
# Readiness probe: prints the reason of a failure for the pod's events. It runs every few seconds, so
# it uses only shell builtins.
exec 3<>"/dev/tcp/127.0.0.1/${1:-8080}" && printf 'GET /v1/ready HTTP/1.0\r\n\r\n' >&3 || exit
mapfile -t answer <&3
echo "${answer[-1]}"
[[ ${answer[0]} == *' 200 '* ]]
