// The storage thread, which a test can make throw or hang.

import { BroadcastChannel } from "node:worker_threads";
import "../main.ts";

const channel = new BroadcastChannel("failing storage");
channel.onmessage = ({ data }) => {
  if (data === "throw") throw new Error("a planted failure");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
};
