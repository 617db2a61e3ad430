// Declares every call between reactors: which reactors it goes to, how their answers are joined,
// and what it lends or transfers. To add a call, add the method to its service and a row here.

import type { MovedConnection } from "@odradek/network";
import type { BackupService } from "../../features/backup/service.ts";
import type { CoordinatorService } from "../../coordinators/service.ts";
import type { MirrorService } from "../../features/mirroring/service.ts";
import type { MaybePromise, PartitionService } from "../../partitions/service.ts";
import type { ShareService } from "../../features/share/partitions/service.ts";
import { trimmed } from "../../partitions/serving/fetch_limit.ts";
import type { MoveService } from "../moves/service.ts";
import type { FetchSessions } from "../../sessions/fetch_sessions.ts";
import type { ShareSessionService } from "../../features/share/share_sessions.ts";
import {
  type AnyCall,
  eachLookup,
  eachPartition,
  everyReactor,
  firstOfAny,
  firstOfOthers,
  namedReactor,
  onePartition,
  type Route,
} from "./routes.ts";

/** The services of one reactor, or of all reactors of a node together. */
export interface ReactorServices {
  readonly partitions: PartitionService;
  readonly sessions: FetchSessions;
  readonly shares: ShareService;
  readonly shareSessions: ShareSessionService;
  readonly coordinators: CoordinatorService;
  readonly connections: ConnectionService;
  readonly moves: MoveService;
  readonly backup: BackupService;
  readonly mirrors: MirrorService;
}

/** Takes connections whose clients ask for what a reactor owns. */
export interface ConnectionService {
  /** The connection goes on from now on. */
  take(connection: MovedConnection): MaybePromise<void>;
}

type ServiceName = keyof ReactorServices;

/** Optional methods work only within a reactor. */
type RemoteName<Service> = keyof {
  [Name in keyof Service as undefined extends Service[Name] ? never : Name]: true;
};

interface CallRow<Call extends AnyCall> {
  readonly route: Route<Call>;
  /**
   * What structured cloning cannot carry:
   * - "batches": those of the calls are copied once and transferred;
   * - "leases": those of the answers are lent until they are released;
   * - "signal": when that of the terms aborts, the call is cancelled.
   */
  readonly carries?: "batches" | "leases" | "signal";
}

type CallTable = {
  readonly [S in ServiceName]: {
    readonly [Name in RemoteName<ReactorServices[S]>]: ReactorServices[S][Name] extends AnyCall
      ? CallRow<ReactorServices[S][Name]>
      : never;
  };
};

const CALLS: CallTable = {
  partitions: {
    append: { route: eachPartition(), carries: "batches" },
    fetch: { route: eachPartition(trimmed), carries: "leases" },
    waitForData: { route: firstOfAny, carries: "signal" },
    offsets: { route: eachLookup },
    epochEnds: { route: eachPartition() },
    deleteRecords: { route: eachPartition() },
    endTransactions: { route: eachPartition() },
    appendAt: { route: eachPartition() },
    appendCopy: { route: eachPartition() },
    readCommitted: { route: eachPartition() },
    producers: { route: eachPartition() },
    located: { route: eachPartition() },
    moveToDirectory: { route: eachPartition() },
    preferDirectories: { route: everyReactor() },
  },
  sessions: {
    surrender: { route: firstOfOthers() },
    giveSlot: { route: firstOfOthers() },
  },
  shares: {
    acquire: { route: eachPartition(), carries: "leases" },
    acknowledge: { route: eachPartition() },
    leave: { route: eachPartition() },
    locks: { route: eachPartition() },
    waitForRecords: { route: firstOfAny, carries: "signal" },
  },
  shareSessions: {
    surrender: { route: firstOfOthers() },
    replace: { route: everyReactor() },
    endConnection: { route: everyReactor() },
  },
  coordinators: {
    ask: { route: onePartition() },
    endTransaction: { route: onePartition() },
    query: { route: onePartition() },
    queryAll: { route: everyReactor() },
  },
  connections: {
    take: { route: namedReactor() },
  },
  moves: {
    busiest: { route: namedReactor() },
    movable: { route: namedReactor() },
    hold: { route: namedReactor() },
    drain: { route: namedReactor() },
    acquire: { route: namedReactor() },
    release: { route: namedReactor() },
    finish: { route: namedReactor() },
  },
  backup: {
    describe: { route: namedReactor() },
    alter: { route: namedReactor() },
    verify: { route: namedReactor() },
    announce: { route: everyReactor() },
    poll: { route: eachPartition() },
  },
  mirrors: {
    report: { route: everyReactor() },
    describe: { route: namedReactor() },
    check: { route: namedReactor() },
    flush: { route: namedReactor() },
    reviewGroups: { route: namedReactor() },
    verify: { route: onePartition() },
    compare: { route: onePartition() },
  },
};

/** A row of the table with its place. */
export interface ReactorCall extends CallRow<(...args: unknown[]) => unknown> {
  /** Its index in `CALL_LIST`. */
  readonly number: number;
  readonly service: ServiceName;
  readonly name: string;
}

export const CALL_LIST: readonly ReactorCall[] = Object.entries(CALLS)
  .flatMap(([service, rows]) =>
    Object.entries(rows).map(([name, row]) => ({ ...row, service: service as ServiceName, name })),
  )
  .map((call, number) => ({ ...call, number }));

/** Makes services that pass every call to `carryOut`. */
export function servicesBy(
  carryOut: (call: ReactorCall, args: unknown[]) => unknown,
): ReactorServices {
  const entries = Object.keys(CALLS).map((service) => [service, {}]);
  const services = Object.fromEntries(entries) as Record<ServiceName, object>;
  for (const call of CALL_LIST) {
    const { service, name } = call;
    Object.assign(services[service], { [name]: (...args: unknown[]) => carryOut(call, args) });
  }
  return services as ReactorServices;
}

/** Carries out a call on services. */
export function callOn(
  services: ReactorServices,
  { service, name }: ReactorCall,
  args: readonly unknown[],
): unknown {
  const methods = services[service] as unknown as Record<string, (...args: unknown[]) => unknown>;
  return Reflect.apply(methods[name] as AnyCall, methods, args);
}
