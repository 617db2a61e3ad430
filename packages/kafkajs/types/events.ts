// Events that producers, consumers and admin clients have in common.

export interface InstrumentationEvent<T> {
  /** A counter across all events of the process. */
  id: string;
  type: string;
  /** Epoch ms. */
  timestamp: number;
  payload: T;
}

export type RemoveInstrumentationEventListener<_Name> = () => void;

export type ConnectEvent = InstrumentationEvent<null>;
export type DisconnectEvent = InstrumentationEvent<null>;

/** A completed request. Durations are in ms; fields that end in `At` are epoch ms. */
export type RequestEvent = InstrumentationEvent<{
  apiKey: number;
  apiName: string;
  apiVersion: number;
  /** As `host:port`. */
  broker: string;
  clientId: string;
  correlationId: number;
  createdAt: number;
  /** Time from sending the request to its response. */
  duration: number;
  /** Time from creating the request to sending it. */
  pendingDuration: number;
  sentAt: number;
  /** Response size in bytes. */
  size: number;
}>;

/** A request that got no response within `requestTimeout`. */
export type RequestTimeoutEvent = InstrumentationEvent<{
  apiKey: number;
  apiName: string;
  apiVersion: number;
  broker: string;
  clientId: string;
  correlationId: number;
  createdAt: number;
  pendingDuration: number;
  sentAt: number;
}>;

/** The queue of requests held back by `maxInFlightRequests` has changed in size. */
export type RequestQueueSizeEvent = InstrumentationEvent<{
  broker: string;
  clientId: string;
  queueSize: number;
}>;
