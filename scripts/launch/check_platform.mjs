// The first command of `npm start`. The second one uses `exec`, so that signals reach the node, and
// cmd.exe would fail on it without a useful message.

if (process.platform === "win32") {
  console.error(
    "Odradek does not run natively on Windows: run `npm start` in WSL 2 (`wsl --install`), " +
      "or use `docker compose up`.",
  );
  process.exitCode = 1;
}
