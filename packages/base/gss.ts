// The part of GSS-API (RFC 2743) that SASL needs for Kerberos. `native/gss/` implements it with
// the OS's library. No call blocks its thread. Failures are Faults: of kind "network" if a later
// attempt may succeed, otherwise "configuration".

export interface KeytabCredentials {
  /** Such as `kafka/host@REALM`. Without a realm, the default realm applies. */
  readonly principal: string;
  /** The file is read whenever keys are needed, so that it can be replaced. */
  readonly keytab: string;
}

/** Tickets that another program, such as kinit, obtains and renews. */
export interface CachedCredentials {
  /** Undefined: the principal of the cache. */
  readonly principal: string | undefined;
  /** Undefined: the default cache of the user. */
  readonly ticketCache: string | undefined;
}

export type GssCredentials = KeytabCredentials | CachedCredentials;

/** One end of a security context. Calls must not overlap. */
export interface GssContext {
  /** The first token for the peer. An acceptor's is empty without mutual authentication. */
  readonly token: Uint8Array;
  /** Protects the integrity of a message. */
  wrap(message: Uint8Array): Promise<Uint8Array>;
  unwrap(token: Uint8Array): Promise<Uint8Array>;
  /** Frees the context. One that is abandoned is freed by garbage collection. */
  close(): void;
}

export interface AcceptedContext extends GssContext {
  /** The authenticated client, with its realm. */
  readonly principal: string;
}

export interface InitiatedContext extends GssContext {
  /** Verifies the acceptor's token, which proves that it has the key of the service. */
  complete(token: Uint8Array): Promise<void>;
}

export interface GssTarget {
  readonly service: string;
  readonly host: string;
}

export interface Gss {
  /** Empty if none is configured. */
  defaultRealm(): Promise<string>;
  /** Throws unless the keytab has a key of the principal. It does not contact the KDC. */
  checkKeytab(credentials: KeytabCredentials): Promise<void>;
  /** Verifies the first token of a client. Fault "process": this node can verify none now. */
  accept(credentials: KeytabCredentials, token: Uint8Array): Promise<AcceptedContext>;
  /**
   * Contacts the KDC unless it has a valid ticket for the target. Tickets from a keytab are then
   * renewed in the background, and `warn` reports failures of that.
   */
  initiate(
    credentials: GssCredentials,
    target: GssTarget,
    warn: (message: string) => void,
  ): Promise<InitiatedContext>;
  /** Makes the next `initiate` try to obtain a new ticket. */
  ticketRejected(credentials: KeytabCredentials, target: GssTarget): void;
}

/** Loads the implementation. Throws Fault "configuration" if the library is missing. */
export type LoadGss = () => Promise<Gss>;
