// Asks for metrics on a thread of its own, and only counts what comes: whoever measures something
// else at the same time does not wait for the receiver.

import { once } from "node:events";
import http from "node:http";
import { parentPort, Worker } from "node:worker_threads";

export interface Scraped {
  readonly ms: number;
  readonly bytes: number;
}

export class Scraper {
  readonly #worker = new Worker(new URL(import.meta.url));

  /** How long it took, and how long the answer is. One at a time. */
  async scrape(url: string): Promise<Scraped> {
    const told = once(this.#worker, "message");
    this.#worker.postMessage(url);
    return (await told)[0] as Scraped;
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}

async function ask(url: string): Promise<Scraped> {
  const from = performance.now();
  const [response] = await once(http.get(url), "response") as [http.IncomingMessage];
  let bytes = 0;
  for await (const chunk of response) bytes += (chunk as Buffer).length;
  return { ms: performance.now() - from, bytes };
}

parentPort?.on("message", async (url: string) => parentPort?.postMessage(await ask(url)));
