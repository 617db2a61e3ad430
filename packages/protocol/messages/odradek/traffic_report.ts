// The JSON document in the section "traffic" of NodeReport: a broker's rates, per second, over a
// window that begins with the request.

export const TRAFFIC_FILE = "traffic.json";

/** The limits of `windowMs`. */
export const TRAFFIC_WINDOW_MS = { min: 100, max: 60_000 } as const;

/** A report lists the busiest clients, up to this number. */
export const TRAFFIC_CLIENTS_MAX = 1000;

export interface PartitionTraffic {
  readonly topic: string;
  readonly partition: number;
  /** The growth of the high watermark, which includes transaction markers. 0 on followers. */
  readonly recordsInRate: number;
  /** Bytes of batches from producers, as compressed. */
  readonly bytesInRate: number;
  /** Bytes of batches to consumers. Replication is not included. */
  readonly bytesOutRate: number;
}

export interface ClientTraffic {
  readonly principal: string;
  readonly clientId: string;
  readonly host: string;
  /** The name and version of the client's library; empty if it did not send them. */
  readonly software: string;
  readonly connections: number;
  readonly requestRate: number;
  /** Bytes of requests. */
  readonly bytesInRate: number;
  /** Bytes of responses. */
  readonly bytesOutRate: number;
  /** Seconds per second for which quotas have paused its connections, summed over them. */
  readonly throttledRate: number;
}

export interface TrafficReport {
  /** Only partitions with traffic. */
  readonly partitions: readonly PartitionTraffic[];
  readonly clients: readonly ClientTraffic[];
  /** The size of all replicas. */
  readonly sizeBytes: number;
  /** Open connections of all clients, including those that are not listed. */
  readonly connections: number;
}
