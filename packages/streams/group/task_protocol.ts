// Carries task assignments in the classic group protocol. They are JSON in the user data of
// consumer subscriptions and assignments, so Kafka's tools show the group's partitions and lag.

import { createHash } from "node:crypto";
import type { TopicPartition } from "@odradek/client";
import {
  decodeAssignmentUserData,
  decodeSubscription,
  type EmbeddedProtocol,
  type EncodedAssignment,
  encodeAssignment,
  encodeSubscription,
  type JoinedGroup,
  type MemberSubscription,
  type OfferedAssignor,
} from "@odradek/client/internal";
import { checkVersion, FORMAT_VERSIONS } from "../storage/formats.ts";
import { type AssignableTask, assignTasks, type Holdings, type TaskRoles } from "./assignor.ts";

export interface TaskProtocolOptions {
  /** It grows when partitions are added. */
  readonly tasks: readonly (AssignableTask & { readonly inputs: readonly TopicPartition[] })[];
  readonly standbys: number;
  readonly endpoint: string | undefined;
  readonly holdings: () => Holdings;
}

interface InstanceReport {
  readonly endpoint: string | undefined;
  readonly holdings: Holdings;
}

export interface InstanceAssignment {
  readonly roles: TaskRoles;
  /** The active tasks of the other instances. */
  readonly others: readonly { readonly endpoint?: string | undefined; readonly tasks: string[] }[];
}

const NOTHING: InstanceAssignment = { roles: {}, others: [] };

export class TaskProtocol implements EmbeddedProtocol {
  readonly isCooperative = true;
  assignment = NOTHING;
  readonly #options: TaskProtocolOptions;
  #offeredTaskCount = 0;

  constructor(options: TaskProtocolOptions) {
    this.#options = options;
  }

  /**
   * Instances with other inputs have other names, and cannot be in one group. The name omits the
   * partition counts, which instances learn at different times.
   */
  offers(subscription: MemberSubscription, generation: number): OfferedAssignor[] {
    const { tasks, endpoint, holdings } = this.#options;
    const first = tasks.filter(({ inputs }) => inputs[0]?.partition === 0);
    this.#offeredTaskCount = tasks.length;
    const userData = toJson({ endpoint, holdings: holdings() });
    const metadata = encodeSubscription({ ...subscription, generation, userData });
    return [{ name: nameOf(first), metadata }];
  }

  joined(): void {
    // Everything that the leader needs is in the subscriptions.
  }

  assign(group: JoinedGroup): Promise<EncodedAssignment[]> {
    const { tasks, standbys } = this.#options;
    const members = group.members
      .toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1))
      .map(({ memberId, metadata }) => ({
        ...fromJson<InstanceReport>(decodeSubscription(metadata).userData),
        memberId,
      }));
    const roles = assignTasks(
      tasks,
      members.map(({ holdings = {} }) => holdings),
      standbys,
    );
    const all = members.map(({ endpoint }, i) => {
      return { endpoint, tasks: this.#active(roles[i]).map(({ id }) => id) };
    });
    const encoded = members.map(({ memberId }, i) => {
      const userData = toJson({ roles: roles[i] ?? {}, others: all.toSpliced(i, 1) });
      const inputs = this.#active(roles[i]).flatMap((task) => task.inputs);
      return { memberId, assignment: encodeAssignment(inputs, userData) };
    });
    return Promise.resolve(encoded);
  }

  assigned(bytes: Uint8Array): TopicPartition[] {
    this.assignment = fromJson<InstanceAssignment>(decodeAssignmentUserData(bytes)) ?? NOTHING;
    return this.#active(this.assignment.roles).flatMap(({ inputs }) => inputs);
  }

  /** Checked after each heartbeat. */
  mustAssignAnew(): Promise<boolean> {
    if (this.#options.tasks.length > this.#offeredTaskCount) return Promise.resolve(true);
    const warmups = Object.entries(this.assignment.roles).filter(([, role]) => role === "warmup");
    const holdings = warmups.length === 0 ? undefined : this.#options.holdings();
    return Promise.resolve(
      holdings !== undefined && warmups.every(([id]) => holdings[id] === "warm"),
    );
  }

  #active(roles: TaskRoles = {}): TaskProtocolOptions["tasks"] {
    return this.#options.tasks.filter(({ id }) => roles[id] === "active");
  }
}

function nameOf(tasks: TaskProtocolOptions["tasks"]): string {
  const all = tasks.map(({ id, inputs }) => [id, inputs.map(({ topic }) => topic).sort()]);
  const hash = createHash("sha256").update(JSON.stringify(all.sort())).digest("hex");
  return `odradek-streams-${hash.slice(0, 12)}-inputs`;
}

function toJson(value: InstanceReport | InstanceAssignment): Uint8Array {
  return Buffer.from(JSON.stringify({ version: FORMAT_VERSIONS.group, ...value }));
}

function fromJson<T>(bytes: Uint8Array | null): T | undefined {
  if (bytes === null) return undefined;
  const { version = 1, ...value } = JSON.parse(Buffer.from(bytes).toString());
  checkVersion("group", version, "The message of another instance");
  return value as T;
}
