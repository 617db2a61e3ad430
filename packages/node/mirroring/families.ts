// The metrics of mirroring. A node loads this module only if it has `odradek.mirror.links`.

import type { LinkReport } from "@odradek/broker/features/mirroring/service";
import { MIRROR_STATES } from "@odradek/protocol/messages/odradek/mirrors";
import type { Family, Sample } from "../metrics/family.ts";
import { briefly } from "../supervision.ts";
import type { Threads } from "../threads.ts";

interface Measured extends Omit<LinkReport, "partitions"> {
  readonly partitions: readonly Pick<
    LinkReport["partitions"][number],
    "topic" | "state" | "lagMs"
  >[];
}

export function mirrorMetrics(
  threads: Pick<Threads, "reactors">,
  nowMs = (): number => performance.now(),
): {
  families(): Promise<Family[]>;
} {
  // A busy reactor keeps its last report: a lag that dropped to zero would reset an alert.
  const latest: { readonly reports: readonly LinkReport[]; readonly atMs: number }[] = [];
  return {
    async families() {
      const updates = threads.reactors.map(async (reactor, i) => {
        const reports = await briefly(reactor.mirrorReports());
        if (reports !== undefined) latest[i] = { reports, atMs: nowMs() };
      });
      await Promise.all(updates);
      return mirrorFamilies(
        latest.flatMap(({ reports, atMs }) => reports.map((one) => aged(one, nowMs() - atMs))),
      );
    },
  };
}

function aged(report: Measured, ageMs: number): Measured {
  const partitions = report.partitions.map((one) => ({
    ...one,
    lagMs: Math.round(one.lagMs + ageMs),
  }));
  return { ...report, partitions };
}

export function mirrorFamilies(reports: readonly Measured[]): Family[] {
  const links = [...Map.groupBy(reports, ({ link }) => link)];
  const total = (count: (report: Measured) => number, labels = {}): Sample[] =>
    links.map(([link, some]) => ({
      labels: { link, ...labels },
      value: some.reduce((sum, one) => sum + count(one), 0),
    }));
  const lags = links.flatMap(([link, some]) => {
    const partitions = some.flatMap((one) => one.partitions);
    return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, own]) => ({
      labels: { link, topic },
      value: Math.max(...own.map(({ lagMs }) => lagMs)) / 1000,
    }));
  });
  const states = MIRROR_STATES.filter((state) => state !== "unknown").flatMap((state) =>
    total(({ partitions }) => partitions.filter((one) => one.state === state).length, { state }),
  );
  const expected = links.map(([link, [first]]) => {
    return { labels: { link }, value: first?.partitionCount ?? 0 };
  });
  const problems = total((one) => one.problems.length);
  const [bytes, errors] = [total((one) => one.copiedBytes), total((one) => one.errors)];
  return [
    family("odradek_mirror_lag_seconds", "Time since the mirror was last known complete.", lags),
    family("odradek_mirror_partitions", "Mirrored partitions that this broker leads.", states),
    family("odradek_mirror_link_partitions", "Mirrored partitions in the cluster.", expected),
    family("odradek_mirror_problems", "Problems with topics, groups, ACLs or quotas.", problems),
    family("odradek_mirror_bytes_total", "Bytes copied from the source.", bytes),
    family("odradek_mirror_errors_total", "Failed attempts to copy a partition.", errors),
  ];
}

function family(name: string, help: string, samples: readonly Sample[]): Family {
  return { name, help, type: name.endsWith("_total") ? "counter" : "gauge", samples };
}
