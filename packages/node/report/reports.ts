// Reports that callers are being told. Each is made while it is asked for, and comes in pieces that
// are small enough for any connection.

import { type Clock, reason, type Timer } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { TellReport } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import type {
  NodeReportRequest,
  NodeReportResponse,
  ReportSection,
} from "@odradek/protocol/messages/odradek/node_report";
import type { ReportPart } from "./report_file.ts";

const ANSWER_BYTES = 512 << 10;
/** Callers learn that the node is still at work. */
const ANSWER_MS_MAX = 1000;
/** Small files are gathered for so long. */
const GATHER_MS = 50;
/** Callers that have gone away end their report by silence. */
const SILENT_MS = 30_000;
/** A heap snapshot can pause the reactor that relays the requests for a minute. */
const HEAP_SILENT_MS = 90_000;
/** Sections at a time: two callers may read all of them. */
const REPORTS_MAX = 16;

export interface ReportsOptions {
  readonly clock: Clock;
  /** `partition` and `windowMs` are the arguments of the sections "partition" and "traffic". */
  readonly open: (
    section: ReportSection,
    partition: string,
    windowMs: number,
  ) => AsyncIterable<ReportPart>;
}

type Answered = Pick<NodeReportResponse, "parts" | "isComplete">;

export class Reports {
  readonly #options: ReportsOptions;
  readonly #underWay = new Map<number, Report>();
  #lastId = 0;

  constructor(options: ReportsOptions) {
    this.#options = options;
  }

  readonly tell: TellReport = async (asked) => {
    const known = this.#underWay.get(asked.reportId);
    if (asked.isEnd) {
      if (known?.section === asked.section) this.#end(known);
      return { parts: [], isComplete: true };
    }
    if (known?.isBusy === true)
      return refused("INVALID_REQUEST", "Another request is already reading this report");
    const report = asked.reportId === 0 ? this.#begin(asked) : known;
    // The caller was authorized for the section and the partition that this request names.
    if (report?.section !== asked.section || report.partition !== asked.partition) {
      if (asked.reportId !== 0) return refused("INVALID_REQUEST", "This report has ended");
      const busy = `${REPORTS_MAX} reports are already in progress; try again later`;
      return refused("THROTTLING_QUOTA_EXCEEDED", busy);
    }
    try {
      const answer = await report.next();
      if (answer.isComplete === true) this.#end(report);
      return { reportId: report.id, ...answer };
    } catch (error) {
      this.#end(report);
      return refused("UNKNOWN_SERVER_ERROR", reason(error));
    }
  };

  /** Undefined: there are too many. */
  #begin({ section, partition, windowMs }: NodeReportRequest): Report | undefined {
    if (this.#underWay.size >= REPORTS_MAX) return undefined;
    const id = ++this.#lastId;
    const made = this.#options.open(section as ReportSection, partition, windowMs);
    const parts = made[Symbol.asyncIterator]();
    const report = new Report({ id, section, partition, parts, clock: this.#options.clock });
    report.onSilence = () => this.#end(report);
    this.#underWay.set(id, report);
    return report;
  }

  #end(report: Report): void {
    this.#underWay.delete(report.id);
    report.end();
  }
}

interface ReportOptions {
  readonly id: number;
  readonly section: string;
  readonly partition: string;
  readonly parts: AsyncIterator<ReportPart>;
  readonly clock: Clock;
}

class Report {
  readonly id: number;
  readonly section: string;
  readonly partition: string;
  isBusy = false;
  onSilence = (): void => undefined;
  readonly #parts: AsyncIterator<ReportPart>;
  readonly #clock: Clock;
  /** What the node is at work on. */
  #coming: Promise<IteratorResult<ReportPart>> | undefined;
  /** What did not fit into the last answer. */
  #rest: ReportPart | undefined;
  #silence: Timer | undefined;

  constructor({ id, section, partition, parts, clock }: ReportOptions) {
    this.id = id;
    this.section = section;
    this.partition = partition;
    this.#parts = parts;
    this.#clock = clock;
  }

  /** Throws what the making of the report has thrown, after all that came before. */
  async next(): Promise<Answered> {
    this.isBusy = true;
    this.#silence?.cancel();
    try {
      return await this.#gather();
    } finally {
      this.isBusy = false;
      const silentMs = this.section === "heap" ? HEAP_SILENT_MS : SILENT_MS;
      this.#silence = this.#clock.schedule(silentMs, () => this.onSilence());
    }
  }

  end(): void {
    this.#silence?.cancel();
    void this.#parts.return?.().catch(() => undefined);
  }

  async #gather(): Promise<Answered> {
    const parts: Answered["parts"][number][] = [];
    let room = ANSWER_BYTES;
    while (room > 0) {
      try {
        this.#rest ??= await this.#made(parts.length === 0 ? ANSWER_MS_MAX : GATHER_MS);
      } catch (error) {
        if (parts.length === 0) throw error;
        break;
      }
      if (this.#rest === undefined) break;
      const { name, bytes, hasMore = false } = this.#rest;
      const content = bytes.subarray(0, room);
      const left = bytes.subarray(room);
      parts.push({ name, content, hasMore: hasMore || left.length > 0 });
      this.#rest = left.length > 0 ? { name, bytes: left, hasMore } : undefined;
      room -= content.length;
    }
    return { parts, isComplete: this.#isOver && this.#rest === undefined };
  }

  #isOver = false;

  /** Undefined: there is nothing more, or not yet. */
  async #made(waitMs: number): Promise<ReportPart | undefined> {
    if (this.#isOver) return undefined;
    this.#coming ??= this.#parts.next();
    // It may fail while no request waits for it.
    this.#coming.catch(() => undefined);
    const result = await withTimeout(this.#coming, { clock: this.#clock, timeoutMs: waitMs });
    if (result === undefined) return undefined;
    this.#coming = undefined;
    this.#isOver = result.done === true;
    return result.done === true ? undefined : result.value;
  }
}

function refused(error: keyof typeof errors, errorMessage: string): NodeReportResponse {
  return { errorCode: errors[error].code, errorMessage, parts: [] };
}
