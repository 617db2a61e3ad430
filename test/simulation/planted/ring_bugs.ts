// Bugs of the rings between reactors, in each of the things that two threads must agree on.

import type { PlantedBug } from "./planted_bug.ts";

const RING = "packages/broker/reactors/ring/ring.ts";
const ASKED = "packages/broker/reactors/ring/asked_calls.ts";
const SERVED = "packages/broker/reactors/ring/served_calls.ts";
const SENDER = "packages/broker/reactors/ring/sender.ts";

export const RING_BUGS: readonly PlantedBug[] = [
  {
    // A frame may be read when it is whole.
    name: "frame_read_before_written",
    file: RING,
    text: "    this.#start = (this.#end + gap) | 0;\n",
    instead: `    this.#start = (this.#end + gap) | 0;
    this.#describe(this.#start & (this.#size - 1), needed, length);
    this.#words.store(WRITTEN, (this.#start + needed) | 0);
`,
    caughtBy: ["whole", "order", "invariants", "answers", "sleep"],
  },
  {
    // Who goes to sleep looks once more after it has said so.
    name: "wake_up_lost",
    file: RING,
    text: `    this.#words.store(ASLEEP, 1);
    if (this.#words.load(WRITTEN) === this.#next) return true;
    this.#words.store(ASLEEP, 0);
    return false;
`,
    instead: `    if (this.#words.load(WRITTEN) !== this.#next) return false;
    this.#words.store(ASLEEP, 1);
    return true;
`,
    caughtBy: ["sleep"],
  },
  {
    // Who waits for room looks once more after it has said so.
    name: "room_not_told",
    file: SENDER,
    text: "      count = this.#sendFrom(count);\n",
    instead: "",
    caughtBy: ["sleep"],
  },
  {
    name: "lease_given_back_twice",
    file: "packages/broker/reactors/link/borrowed_lease.ts",
    text: "    if (isReleased) return;\n",
    instead: "",
    more: [
      {
        file: SERVED,
        text: "    this.#lent.delete(lent);\n",
        instead: "",
      },
    ],
    caughtBy: ["leases"],
  },
  {
    // An answer belongs to one call, however late it comes.
    name: "answer_to_older_call",
    file: ASKED,
    text: "    const id = ++this.#lastId;\n",
    instead: "    const id = this.#lastId = (this.#lastId % 8) + 1;\n",
    caughtBy: ["answers", "sleep"],
  },
  {
    // Produced bytes lie in the ring until they are in a file.
    name: "bytes_used_again_too_early",
    file: SERVED,
    text: "    void writing.then(giveBack, giveBack);\n",
    instead: "    giveBack();\n",
    caughtBy: ["whole"],
  },
  {
    // Room comes back in the order of the ring.
    name: "room_of_held_frame_used",
    file: RING,
    text: "    if (position !== this.#freed) return;\n",
    instead: `    if (position !== this.#freed) {
      this.#words.store(FREED, (position + room) | 0);
      return;
    }
`,
    caughtBy: ["whole", "order", "invariants", "answers", "sleep"],
  },
  {
    // No caller waits for an owner that has stopped.
    name: "owner_stopped_unnoticed",
    file: ASKED,
    text: "    for (const { reject } of pending) reject(new ReactorStopped());\n",
    instead: "",
    caughtBy: ["stopped"],
  },
  {
    // What it had lent comes back with it.
    name: "leases_of_stopped_reactor_kept",
    file: SERVED,
    text: "    for (const lease of lent) lease.release();\n",
    instead: "",
    caughtBy: ["leases"],
  },
];
