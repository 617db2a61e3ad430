@node "%~dp0odradek.mjs" %*
