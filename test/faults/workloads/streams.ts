// A Kafka Streams application that counts words exactly once. Its output is compared with the
// counts of its input.

import { StreamsApplication } from "../../exactly_once/streams_group.ts";
import { connectTo } from "../site.ts";
import type { ActiveWorkload, Load, Workload } from "./workload.ts";

const LINES_PER_STEP = 5;
const INTERVAL_MS = 2000;

export class WordCounts implements Workload {
  readonly name = "streams";
  readonly topics = [];
  /** Set by `start`. Instance 1 runs until the workloads stop. */
  application!: StreamsApplication;
  readonly #protocol: "classic" | "streams";

  constructor(protocol: "classic" | "streams") {
    this.#protocol = protocol;
  }

  async start(load: Load): Promise<ActiveWorkload> {
    const { cleanup, folder } = load.run;
    const { addresses } = load.site.operator;
    const cluster = cleanup.use(connectTo({ addresses }));
    const options = { cluster, addresses, folder, protocol: this.#protocol };
    this.application = cleanup.use(await StreamsApplication.create(options));
    this.application.start(1);
    return { finished: this.#feed(load), progress: () => this.application.words.told };
  }

  async #feed(load: Load): Promise<void> {
    const { application } = this;
    while (!load.signal.aborted) {
      await application.words.writeLines(LINES_PER_STEP);
      await load.wait(INTERVAL_MS);
    }
    await application.settle();
    load.run.verdicts.none("Kafka Streams counts exactly once", application.problems());
    await application.stop(1, "SIGTERM");
  }
}
