// Asks a node for its part of a report: its log, what lies in its directories, how its threads are.
// The API is this project's own. ApiVersions does not list it, so that clients see Kafka's APIs.

import {
  api,
  array,
  boolean,
  bytes,
  int16,
  int32,
  type Request,
  type ResponseDraft,
  string,
} from "../../schema/mod.ts";

export const REPORT_SECTIONS = [
  "log",
  "runtime",
  "system",
  "storage",
  "metadata",
  "metrics",
  "partition",
  "profile",
  "heap",
  "traffic",
  "history",
  "client-metrics",
  "directories",
  "health-metrics",
] as const;

/** A part of a report that a node makes by itself. */
export type ReportSection = (typeof REPORT_SECTIONS)[number];

const part = {
  /** The file's path within the section. */
  name: string,
  content: bytes,
  /** Whether the next part goes on with this file. */
  hasMore: boolean,
};

export const NodeReport = api({
  key: 30_100,
  name: "NodeReport",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    section: string,
    /** `topic-0`, for the section of this name; an instance id for "client-metrics". */
    partition: string.default("").tag(0),
    /** The time over which the section "traffic" measures. */
    windowMs: int32.default(0).tag(1),
    /** The id from the answer before; 0: begins a new report. */
    reportId: int32,
    /** Ends the report before it is complete. */
    isEnd: boolean.default(false),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16.default(0),
    errorMessage: string.nullable().default(null),
    reportId: int32.default(0),
    /** Without parts the node is still at work. */
    parts: array(part),
    isComplete: boolean.default(false),
  },
});
export type NodeReportRequest = Request<typeof NodeReport>;
export type NodeReportResponse = ResponseDraft<typeof NodeReport>;
