// The answers to what was written together do not mind whether the disk took it.

import type { PlantedBug } from "./planted_bug.ts";

export const failedWriteAcknowledged: PlantedBug = {
  name: "failed_write_acknowledged",
  file: "packages/broker/replica/writing/shared_write.ts",
  text: "    if (this.#failure !== undefined) throw this.#failure;\n",
  instead: "",
  caughtBy: ["acknowledged_and_synced", "idempotence"],
};
