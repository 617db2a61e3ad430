// A link over two rings whose other end is reached by a port.

import type { HotLink } from "../link/link.ts";
import type { LinkPort } from "../link/way.ts";
import { RingLink, type RingLinkOptions } from "./ring_link.ts";
import type { RingMessage } from "./sender.ts";
import { AtomicWords } from "./shared_words.ts";

export interface PortLinkOptions
  extends Pick<RingLinkOptions, "polling" | "windows" | "tails" | "backlogMemory"> {
  readonly port: LinkPort<RingMessage>;
  /** A ring (`ringBuffer`) for what goes over; the other side's incoming one. */
  readonly outgoing: SharedArrayBuffer;
  readonly incoming: SharedArrayBuffer;
}

const NEXT = Promise.resolve();

/** Closes the port when it ends. */
export function portLink({ port, outgoing, incoming, ...options }: PortLinkOptions): HotLink {
  const wake = (): void => port.postMessage(0, []);
  const link = new RingLink({
    ...options,
    outgoing: { buffer: outgoing, words: new AtomicWords(outgoing) },
    incoming: { buffer: incoming, words: new AtomicWords(incoming) },
    post: (message) => {
      if (message !== 0) port.postMessage(message, [message]);
      // The other reactor then finds all frames of this request, and wakes only once.
      else void NEXT.then(wake);
    },
    take: () => undefined,
  });
  port.on("message", (message) => link.receive(message));
  return {
    partitions: link.partitions,
    serve: (served) => link.serve(served),
    end: () => {
      link.end();
      port.close();
    },
  };
}
