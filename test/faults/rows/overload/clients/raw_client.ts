// A client that sends prepared frames, and decodes no response.

import { type LoadAddress, RawConnection } from "../../../../measure/bench/raw_connection.ts";

export interface RawResponse {
  /** A copy of the first bytes after the size. */
  readonly head: DataView;
  readonly sizeBytes: number;
}

/** The default `request.timeout.ms` of clients. */
export const REQUEST_TIMEOUT_MS = 30_000;
const HEAD_BYTES = 64;

export class RawClient implements Disposable {
  readonly #pending: PromiseWithResolvers<RawResponse>[] = [];
  #connection!: RawConnection;
  #error: Error | undefined;

  static async open(address: LoadAddress): Promise<RawClient> {
    const client = new RawClient();
    client.#connection = await RawConnection.open(address, {
      answered(view, sizeBytes) {
        const head = new DataView(view.buffer.slice(0, HEAD_BYTES));
        client.#pending.shift()?.resolve({ head, sizeBytes });
      },
      caughtUp: () => undefined,
      broken: (error) => client.#fail(error),
    });
    return client;
  }

  /** Sends the beginning of a request. `request` sends its end. */
  sendPart(bytes: Uint8Array): void {
    if (this.#error === undefined) this.#connection.send(bytes);
  }

  /** Rejects if the connection ends. Like any client, it closes the connection after a timeout. */
  async request(bytes: Uint8Array): Promise<RawResponse> {
    if (this.#error !== undefined) throw this.#error;
    const response = Promise.withResolvers<RawResponse>();
    this.#pending.push(response);
    this.#connection.send(bytes);
    const timeOut = (): void => this.#fail(new Error(`No response in ${REQUEST_TIMEOUT_MS} ms`));
    using _ = setTimeout(timeOut, REQUEST_TIMEOUT_MS);
    return await response.promise;
  }

  stopReading(): void {
    this.#connection.stall();
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#connection.close();
    for (const { reject } of this.#pending.splice(0)) reject(error);
  }
}
