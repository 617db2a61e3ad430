// Reuses JVMs, because loading Kafka's classes takes longer than most tests.

import type { Software } from "../harness/software.ts";
import { type Jvm, prepareRelease, type RunRequest, type RunResponse, startJvm } from "./jvm.ts";

export class JvmPool {
  readonly #broker: Software["kind"];
  /** The arguments of `java`, by release. */
  readonly #arguments = new Map<string, Promise<string[]>>();
  readonly #idle = new Map<string, Jvm[]>();
  readonly #started: Promise<Jvm>[] = [];
  #isClosed = false;

  constructor(broker: Software["kind"]) {
    this.#broker = broker;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  inventory(release: string): ReturnType<Jvm["inventory"]> {
    return this.#use(release, (jvm) => jvm.inventory());
  }

  list(release: string, className: string): ReturnType<Jvm["list"]> {
    return this.#use(release, (jvm) => jvm.list(className));
  }

  run(release: string, request: RunRequest): Promise<RunResponse> {
    // A failed test can leave clients running, which Kafka's later tests would report as leaks.
    const isClean = ({ leakedThreads }: RunResponse) => leakedThreads === 0;
    return this.#use(release, (jvm) => jvm.run(request), isClean);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#started.map(async (jvm) => (await jvm).close()));
  }

  async #use<T>(
    release: string,
    send: (jvm: Jvm) => Promise<T>,
    isClean: (response: T) => boolean = () => true,
  ): Promise<T> {
    const idle = this.#idle.get(release) ?? [];
    this.#idle.set(release, idle);
    const jvm = idle.pop() ?? (await this.#start(release));
    let isReusable = false;
    try {
      const response = await send(jvm);
      isReusable = isClean(response);
      return response;
    } finally {
      if (isReusable) idle.push(jvm);
      else await jvm.close();
    }
  }

  async #start(release: string): Promise<Jvm> {
    // The releases run one after the other, so an idle JVM of another one only takes memory.
    for (const idle of this.#idle.values()) await idle.pop()?.close();
    const preparing = this.#arguments.get(release) ?? prepareRelease(release, this.#broker);
    this.#arguments.set(release, preparing);
    const args = await preparing;
    if (this.#isClosed) throw new Error("The run was interrupted; continue it with --resume");
    const jvm = startJvm(args);
    this.#started.push(jvm);
    return await jvm;
  }
}
