// The events of one producer, consumer or admin client.

import { EventEmitter } from "node:events";
import { systemClock } from "@odradek/base";
import type { Anything } from "../types/anything.ts";
import type { InstrumentationEvent } from "../types/events.ts";

export type EventListener = (event: InstrumentationEvent<Anything>) => unknown;

export interface Events {
  /** Makes the event only if it has a listener. */
  emit(type: string, payload?: object): void;
  /** Returns what removes the listener. */
  on(type: string, listener: EventListener): () => void;
  hasListeners(type: string): boolean;
}

let count = 0;

export function createEvents(): Events {
  const emitter = new EventEmitter();
  // Programs may listen in as many places as they like.
  emitter.setMaxListeners(0);
  return {
    emit(type, payload) {
      if (emitter.listenerCount(type) === 0) return;
      emitter.emit(type, { id: count++, type, timestamp: systemClock.now(), payload });
    },
    on(type, listener) {
      emitter.on(type, listener);
      return () => void emitter.off(type, listener);
    },
    hasListeners: (type) => emitter.listenerCount(type) > 0,
  };
}
