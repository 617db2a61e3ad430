// What a request fails with when its connection does, so that programs can tell the ways apart.

import { type Address, addressText, Fault, reason } from "@odradek/base";

/** The other side has ended the connection, or the network has. */
export class ConnectionEnded extends Fault {
  readonly address: Address;

  constructor(address: Address, cause: Error | undefined) {
    const why = cause === undefined ? "" : `: ${reason(cause)}`;
    super("network", `Connection to ${addressText(address)} has ended${why}`, { cause });
    this.address = address;
  }
}

/** A request has no answer in time. */
export class RequestTimeout extends Fault {
  readonly address: Address;

  constructor(address: Address, timeoutMs: number) {
    super("network", `No response from ${addressText(address)} within ${Math.round(timeoutMs)} ms`);
    this.address = address;
  }
}
