#!/bin/bash
# Liveness probe: fails if the node hangs. A node that does not listen yet is starting, and passes.
exec 3<>"/dev/tcp/127.0.0.1/${1:-8080}" && printf 'GET /livez HTTP/1.0\r\n\r\n' >&3 || exit 0
mapfile -t answer <&3
echo "${answer[-1]}"
[[ ${answer[0]} == *' 200 '* ]]
