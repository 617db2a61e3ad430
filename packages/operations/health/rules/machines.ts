// Rules about the machines of nodes: their disks, clocks and limits.

import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { durationText, percent, sizeText } from "../../texts.ts";

const GIB = 2 ** 30;
/** Free part of a volume; large ones have room for long below it. */
const SCARCE = { part: 0.15, bytes: 50 * GIB } as const;
const FULL = { part: 0.02, bytes: GIB } as const;
/** The default of `odradek.disk.reserve.bytes` on a small volume, which then rejects writes. */
const SMALL_RESERVE = { part: 1 / 8, bytes: 64 * 2 ** 20 } as const;

interface Disk {
  readonly node: string;
  readonly path: string;
  readonly totalBytes?: number | undefined;
  readonly usableBytes?: number | undefined;
  readonly error?: string | undefined;
  readonly file: string;
}

/** As brokers tell them, and as nodes see them themselves. */
function disksOf({ logDirs, nodes }: ReportFacts): readonly Disk[] {
  const told = [...logDirs].flatMap(([node, dirs]) =>
    dirs.map(({ refusal, ...dir }): Disk => {
      const file = `topics/log-dirs-${node}.json`;
      return { ...dir, node, error: refusal?.message, file };
    }),
  );
  const seen = [...nodes.values()].flatMap(({ id: node, volumes }) =>
    volumes.map((one): Disk => ({ ...one, node, file: `nodes/${node}/system/system.json` })),
  );
  return [
    ...Map.groupBy([...told, ...seen], ({ node, path }) => `${node} ${path}`).values(),
  ].flatMap((some) => some.find(({ error }) => error !== undefined) ?? some[0] ?? []);
}

const isLogDir = ({ file }: Disk): boolean => file.startsWith("topics/");

export const offlineLogDirs: Rule = (facts) =>
  diskFindings(disksOf(facts).filter((disk) => isLogDir(disk) && disk.error !== undefined));

export const diskSpace: Rule = (facts) =>
  diskFindings(disksOf(facts).filter((disk) => isLogDir(disk) && disk.error === undefined));

/** The directories that DescribeLogDirs omits: those of the metadata log and of stopped nodes. */
export const otherVolumes: Rule = (facts) =>
  diskFindings(disksOf(facts).filter((disk) => !isLogDir(disk)));

const diskFindings = (disks: readonly Disk[]): FindingFields[] =>
  disks.flatMap(({ node, path, totalBytes, usableBytes, error, file }): FindingFields[] => {
    const common = {
      subject: `node ${node}`,
      sinceMs: null,
      files: [file, `nodes/${node}/log/`],
    };
    if (error !== undefined) {
      const remedy =
        `see the log of node ${node} and the kernel log (dmesg), repair or replace the disk, ` +
        "and restart the node";
      return [
        {
          ...common,
          severity: "error",
          message: `log directory ${path} failed: ${error}`,
          remedy,
        },
      ];
    }
    if (totalBytes === undefined || usableBytes === undefined || totalBytes === 0) return [];
    const part = usableBytes / totalBytes;
    const isBelow = (limit: { readonly part: number; readonly bytes: number }): boolean =>
      part < limit.part && usableBytes < limit.bytes;
    if (!isBelow(SCARCE)) return [];
    const isFull = isBelow(FULL) || isBelow(SMALL_RESERVE);
    const left = `${sizeText(usableBytes)} (${percent(part)}) left on the volume of ${path}`;
    return [
      {
        ...common,
        severity: isFull ? "error" : "warning",
        message: isFull ? `its disk is full: ${left}` : `only ${left}`,
        remedy:
          "lower retention.ms or retention.bytes of large topics, reassign partitions to " +
          "another broker, or enlarge the volume",
      },
    ];
  });

/** Sessions and retention do not mind less. */
const CLOCK_MS = 1000;

/** Against the clocks of most nodes, since that of who asked may be wrong as well. */
export const clocks: Rule = ({ nodes }) => {
  const told = [...nodes.values()].flatMap(({ id, clock }) => (clock ? [{ id, ...clock }] : []));
  const sorted = told.toSorted((a, b) => a.aheadMs - b.aheadMs);
  // Between two clocks this machine's decides: there is no other reference.
  const middle = told.length > 2 ? sorted[Math.floor(sorted.length / 2)] : undefined;
  return told.flatMap(({ id, aheadMs, errorMs }): FindingFields[] => {
    const off = aheadMs - (middle?.aheadMs ?? 0);
    if (Math.abs(off) - errorMs - (middle?.errorMs ?? 0) < CLOCK_MS) return [];
    return [
      {
        severity: "warning",
        subject: `node ${id}`,
        message: `its clock is ${durationText(Math.abs(off))} ${off > 0 ? "ahead" : "behind"}`,
        sinceMs: null,
        remedy:
          "synchronize the clock with NTP (chrony, ntpd): record timestamps and retention " +
          "depend on it",
        files: [`nodes/${id}/system/system.json`],
      },
    ];
  });
};

/** Below it a node has room for about 3,000 clients. */
const OPEN_FILES_MIN = 4096;

export const limits: Rule = ({ nodes }) =>
  [...nodes.values()].flatMap(({ id, openFilesMax }): FindingFields[] => {
    if (openFilesMax === undefined || openFilesMax >= OPEN_FILES_MIN) return [];
    return [
      {
        severity: "warning",
        subject: `node ${id}`,
        message: `its file descriptor limit is only ${openFilesMax}`,
        sinceMs: null,
        remedy: "set LimitNOFILE=100000 (systemd), --ulimit nofile=100000 (Docker) or ulimit -n",
        files: [`nodes/${id}/system/limits`],
      },
    ];
  });
