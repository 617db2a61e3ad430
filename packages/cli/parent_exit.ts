// Detects that the process which ran the command has exited.

const POLL_MS = 250;
const FIRST_PARENT_PID = process.ppid;

/** Its timer keeps this process alive until then. */
export function parentExit(): Promise<void> {
  // The launcher may be the direct parent, and it has seen the caller sooner.
  const callerPid = Number(process.env["ODRADEK_CALLER_PID"] ?? FIRST_PARENT_PID);
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      // On Windows an orphan keeps its parent's pid. Elsewhere a parent exists until it is reaped.
      if (process.ppid === FIRST_PARENT_PID && [FIRST_PARENT_PID, callerPid].every(exists)) return;
      clearInterval(timer);
      resolve();
    }, POLL_MS);
  });
}

function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // EPERM means that another user owns the process.
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}
