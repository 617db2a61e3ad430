// The audit file of a node. All threads add events to one queue, which the main thread writes. No
// request waits for it: while the disk fails or hangs the queue fills, and then events are dropped
// and counted.

import { resolve, sep } from "node:path";
import { Fault, reason } from "@odradek/base";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { LineQueue } from "@odradek/network/output/line_queue";
import { type LineSink, QueueWriter } from "@odradek/network/output/queue_writer";
import type { AuditFileStatus } from "../metrics/families/audit.ts";
import { AuditSink } from "./audit_sink.ts";

export interface AuditFileOptions {
  readonly nodeId: number;
  /** The memory of the `LineQueue`. */
  readonly memory: SharedArrayBuffer;
  readonly sink: LineSink & Pick<AuditSink, "written">;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  readonly retryMs: number;
  /** A write that takes longer counts as failing. */
  readonly hungMs: number;
}

/** Touches no file. Throws Fault "configuration" if the directory is within a log directory. */
export function auditFileOptions(
  { nodeId, config, logDirs, metadataLogDir }: NodeConfig,
  { memory, logger }: Pick<AuditFileOptions, "memory" | "logger">,
): AuditFileOptions {
  const directory = resolve(config.value("odradek.audit.log.dir") ?? "");
  const outer = [...logDirs, metadataLogDir].find((one) => (directory + sep).startsWith(one + sep));
  if (outer !== undefined) {
    const remedy = `choose a directory outside the log directory ${outer}`;
    throw new Fault("configuration", `Cannot use odradek.audit.log.dir="${directory}": ${remedy}`);
  }
  const sink = new AuditSink({
    directory,
    nodeId,
    fileBytesMax: config.value("odradek.audit.log.file.bytes"),
    filesMax: config.value("odradek.audit.log.max.files"),
    pruneFailed: (error) => logger.warn(`Cannot delete an old audit file: ${reason(error)}`),
  });
  return { nodeId, memory, sink, logger, retryMs: 1000, hungMs: 10_000 };
}

export class AuditFile implements AuditFileStatus {
  readonly writer: QueueWriter;
  isFailing = false;
  readonly #options: AuditFileOptions;
  readonly #queue: LineQueue;
  /** Dropped events that the queue no longer counts. */
  #dropped = 0;

  /** Starts to write. The node must have locked its directories, or it may be running twice. */
  constructor(options: AuditFileOptions) {
    const { memory, sink, retryMs, logger } = options;
    this.#options = options;
    this.#queue = new LineQueue(memory);
    this.#queue.write(this.#line("Start"));
    this.writer = new QueueWriter({
      queue: this.#queue,
      sink: {
        isPositional: sink.isPositional,
        write: (bytes) => this.#write(bytes),
        writeSync: (bytes) => sink.writeSync(bytes),
      },
      lostLine: (lost) => {
        this.#dropped += lost;
        logger.error({ lost }, `The audit file lacks ${lost} events, because its queue was full`);
        return this.#line("Lost", lost);
      },
      retryMs,
      failed: (error) => this.#failed(reason(error)),
    });
  }

  get written(): number {
    return this.#options.sink.written;
  }

  get dropped(): number {
    return this.#dropped + this.#queue.lost;
  }

  /** Marks a clean shutdown. Before a Start without it, queued events may have been lost. */
  recordStop(): void {
    this.#queue.write(this.#line("Stop"));
    this.writer.wake();
  }

  async #write(bytes: Uint8Array): Promise<number> {
    const { sink, logger, hungMs } = this.#options;
    const hung = (): void => this.#failed(`a write has not completed in ${hungMs} ms`);
    const timer = setTimeout(hung, hungMs).unref();
    const count = await sink.write(bytes).finally(() => clearTimeout(timer));
    if (this.isFailing) logger.info("The audit file is writable again");
    this.isFailing = false;
    return count;
  }

  #failed(cause: string): void {
    if (this.isFailing) return;
    this.isFailing = true;
    this.#options.logger.error(
      `Cannot write the audit file (odradek.audit.log.dir): ${cause}. ` +
        "The node keeps serving and retries; events are dropped once 1 MiB is queued",
    );
  }

  #line(api: string, lost?: number): string {
    const time = new Date().toISOString();
    return `${JSON.stringify({ lost, time, node: this.#options.nodeId, kind: "log", api })}\n`;
  }
}
