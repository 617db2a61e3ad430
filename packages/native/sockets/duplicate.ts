// Another descriptor for what is open already. A connection that goes on in another thread needs
// one: Node closes that of the socket which had it.

import { koffi } from "../ffi.ts";
import { worksOnFile } from "../probes/probe.ts";
import { system } from "../systems.ts";

const libc = koffi.load(null);
// Some processors want to know which arguments a function has of its own, and which it finds.
const fcntl = libc.func("int fcntl(int fd, int command, ...)");

/** Undefined: this process may have no more of them. */
export function duplicate(fd: number): number | undefined {
  const copy: number = fcntl(fd, system.duplicate, "int", 0);
  return copy < 0 ? undefined : copy;
}

export function canDuplicate(): boolean {
  return worksOnFile((fd) => {
    const copy = duplicate(fd);
    return copy !== undefined && libc.func("int close(int fd)")(copy) === 0;
  });
}
