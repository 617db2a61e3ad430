// A `fetch` that reaches an application of this node without the network.

import { unlessAborted } from "@odradek/base";
import type { Caller, LocalRequest, LocalResponse } from "@odradek/http";

/** `serve` gets each request as one of `caller`, whatever host its URL names. */
export function localFetch(
  { principal, clientAddress }: Pick<Caller, "principal" | "clientAddress">,
  serve: (request: LocalRequest) => Promise<LocalResponse>,
): typeof fetch {
  return async (input, init) => {
    const request = new Request(input, init);
    const { pathname, search } = new URL(request.url);
    const headers = new Map<string, string>();
    request.headers.forEach((value, name) => void headers.set(name, value));
    const local: LocalRequest = {
      ...{ method: request.method, target: pathname + search, headers },
      ...{ body: await request.bytes(), principal, clientAddress },
    };
    const { status, body, ...head } = await unlessAborted(serve(local), request.signal);
    const pairs = Object.entries(head.headers ?? {}).flatMap(([name, values]) =>
      [values].flat().map((value): [string, string] => [name, value]),
    );
    return new Response(body.length === 0 ? null : body, { status, headers: pairs });
  };
}
