// What nodes measure of their clients' trouble, from the two samples of their metrics.

import { matchingLines, type ReportContent } from "./content.ts";

export interface ClientSample {
  /** Its id. */
  readonly node: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** In the second sample. */
  readonly value: number;
  /** Since the first one. */
  readonly grown: number;
}

/** The metrics whose two samples the health rules compare. */
export const SAMPLED_METRICS: readonly string[] = [
  "kafka_server_produce_throttle_time",
  "kafka_server_fetch_throttle_time",
  "kafka_server_request_throttle_time",
  "kafka_server_brokertopicmetrics_bytesrejected_total",
  "odradek_rejected_produce_requests_total",
];
const NAMES = new RegExp(`^(?:${SAMPLED_METRICS.join("|")})\\{`);
const LINE = /^(\w+)\{(.*)\} (\S+)$/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export async function clientSamples(content: ReportContent): Promise<readonly ClientSample[]> {
  const samples: ClientSample[] = [];
  for (const file of content.names) {
    const [, node] = /^metrics\/([^/]+)\/second\.txt$/.exec(file) ?? [];
    if (node === undefined) continue;
    const before = new Map(await readSeries(content, `metrics/${node}/first.txt`));
    for (const [series, value] of await readSeries(content, file)) {
      const [, name = "", labels = ""] = LINE.exec(`${series} 0`) ?? [];
      samples.push({
        node,
        name,
        labels: Object.fromEntries([...labels.matchAll(LABEL)].map(([, key, text]) => [key, text])),
        value,
        grown: value - (before.get(series) ?? 0),
      });
    }
  }
  return samples;
}

async function readSeries(content: ReportContent, file: string): Promise<[string, number][]> {
  return (await matchingLines(content, file, [NAMES])).map((line) => {
    const at = line.lastIndexOf(" ");
    return [line.slice(0, at), Number(line.slice(at + 1))];
  });
}
