// The addresses, directories and configuration of a test cluster's nodes.

import { join } from "node:path";
import { CONTROLLER_OFFSET, LOOPBACK } from "./ports.ts";
import { SECURE_CONFIG, SECURE_LISTENERS } from "./security.ts";
import { ODRADEK, type Software } from "./software.ts";

export interface NodeSpec {
  /** Default: its position, from 1. */
  readonly id?: number;
  /** Default: both roles. */
  readonly role?: "broker" | "controller";
  /** A controller that is not among the initial voters. */
  readonly isObserver?: boolean;
  /** Default: loopback. */
  readonly host?: string;
  /** A command prefix, such as one that enters a network namespace. */
  readonly through?: readonly string[];
}

export interface ClusterOptions {
  /** Default: three nodes with both roles. At most ten. */
  readonly nodes?: number | readonly NodeSpec[];
  /** Formats the nodes and runs them first. Default: this checkout. */
  readonly software?: Software;
  /** Default: dynamic for Kafka, otherwise static. */
  readonly quorum?: "static" | "dynamic";
  /** Adds the listeners, users and authorizer of `security.ts`. */
  readonly isSecure?: boolean;
  /** Lines of every server.properties. The last line with a key applies. */
  readonly config?: readonly string[] | undefined;
  /** More lines for one node. It is called at each start, with the node's log directory. */
  readonly configOf?: (id: number, folder: string) => readonly string[];
  /** The initial metadata.version, for software with a `storage` command. */
  readonly release?: string;
  /** The first node's port. Default: a free one. */
  readonly port?: number;
  /** The caller's folder, which also gets the nodes' logs. Default: a temporary one. */
  readonly folder?: string;
}

export const CLUSTER_ID = "AAAAAAAAQACAAAAAAAAAAQ";
const OFFSETS = { PLAINTEXT: 0, CONTROLLER: CONTROLLER_OFFSET, ...SECURE_LISTENERS } as const;
type ListenerName = keyof typeof OFFSETS;

export class ClusterLayout {
  readonly folder: string;
  readonly ids: readonly number[];
  /** The software that formats the nodes. */
  readonly origin: Software;
  protected readonly isDynamic: boolean;
  protected readonly options: ClusterOptions & { readonly port: number };
  readonly #specs: readonly NodeSpec[];

  constructor(options: ClusterOptions & { readonly port: number; readonly folder: string }) {
    const { nodes = 3, software = ODRADEK, quorum } = options;
    this.options = options;
    this.folder = options.folder;
    this.origin = software;
    this.isDynamic = quorum === undefined ? software.kind === "kafka" : quorum === "dynamic";
    this.#specs = typeof nodes === "number" ? Array.from({ length: nodes }, () => ({})) : nodes;
    this.ids = this.#specs.map(({ id }, index) => id ?? index + 1);
  }

  get brokers(): number[] {
    return this.ids.filter((id) => this.specOf(id).role !== "controller");
  }

  get controllers(): number[] {
    return this.ids.filter(
      (id) => this.specOf(id).role !== "broker" && !this.specOf(id).isObserver,
    );
  }

  /** The bootstrap servers. */
  get addresses(): string {
    return this.brokers.map((id) => this.addressOf(id)).join();
  }

  get controllerAddresses(): string {
    return this.controllers.map((id) => this.addressOf(id, "CONTROLLER")).join();
  }

  /** `id@host:port` of each controller. */
  get voters(): string[] {
    return this.controllers.map((id) => `${id}@${this.addressOf(id, "CONTROLLER")}`);
  }

  /** The default listener is PLAINTEXT, or CONTROLLER on a dedicated controller. */
  portOf(id: number, listener?: ListenerName): number {
    const name = listener ?? (this.brokers.includes(id) ? "PLAINTEXT" : "CONTROLLER");
    return this.options.port + this.ids.indexOf(id) + OFFSETS[name];
  }

  addressOf(id: number, listener?: ListenerName): string {
    return `${this.specOf(id).host ?? LOOPBACK}:${this.portOf(id, listener)}`;
  }

  /** The node's log directory. */
  folderOf(id: number): string {
    return join(this.folder, `${id}`);
  }

  metadataFolderOf(id: number): string {
    return join(this.folderOf(id), "__cluster_metadata-0");
  }

  /** The node's server.properties. */
  fileOf(id: number): string {
    return join(this.folder, `${id}.properties`);
  }

  protected get scramFile(): string {
    return join(this.folder, "scram-users");
  }

  protected specOf(id: number): NodeSpec {
    const spec = this.#specs[this.ids.indexOf(id)];
    if (spec === undefined) throw new Error(`There is no node ${id}`);
    return spec;
  }

  protected configOf(id: number, software: Software): string[] {
    const { isSecure, config = [], configOf } = this.options;
    const hasKafka = software.kind === "kafka" || this.origin.kind === "kafka";
    return [
      ...this.#identityOf(id),
      ...(this.origin.storage === undefined ? this.#selfFormatting() : []),
      ...(hasKafka ? kafkaConfig(this.brokers.length) : []),
      ...(isSecure ? SECURE_CONFIG : []),
      ...config,
      ...(configOf?.(id, this.folderOf(id)) ?? []),
    ];
  }

  #identityOf(id: number): string[] {
    const { role } = this.specOf(id);
    const listeners = (Object.keys(OFFSETS) as ListenerName[])
      .filter((name) => this.options.isSecure || !(name in SECURE_LISTENERS))
      .filter((name) => role !== (name === "CONTROLLER" ? "broker" : "controller"));
    return [
      `process.roles=${role ?? "broker,controller"}`,
      `node.id=${id}`,
      `listeners=${listeners.map((name) => `${name}://${this.addressOf(id, name)}`)}`,
      "controller.listener.names=CONTROLLER",
      this.isDynamic
        ? `controller.quorum.bootstrap.servers=${this.controllerAddresses}`
        : `controller.quorum.voters=${this.voters}`,
      `log.dirs=${this.folderOf(id)}`,
      "odradek.metrics.listener=",
      "odradek.console.listener=",
    ];
  }

  #selfFormatting(): string[] {
    const dynamic = ["controller.quorum.auto.join.enable", "odradek.format.quorum.enable"];
    return [
      `cluster.id=${CLUSTER_ID}`,
      "odradek.format.enable=true",
      ...(this.isDynamic ? dynamic.map((key) => `${key}=true`) : []),
      ...(this.options.isSecure ? [`odradek.format.scram.file=${this.scramFile}`] : []),
    ];
  }
}

/** Kafka's defaults assume three brokers and a large heap. */
function kafkaConfig(brokers: number): string[] {
  const [replicas, minIsr] = brokers >= 3 ? [3, 2] : [1, 1];
  const stateTopics = ["transaction.state.log", "share.coordinator.state.topic"];
  const replicated = ["default", "offsets.topic", ...stateTopics];
  return [
    ...replicated.map((prefix) => `${prefix}.replication.factor=${replicas}`),
    ...stateTopics.map((prefix) => `${prefix}.min.isr=${minIsr}`),
    `min.insync.replicas=${minIsr}`,
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "group.initial.rebalance.delay.ms=0",
    "log.cleaner.dedupe.buffer.size=8000000",
  ];
}
