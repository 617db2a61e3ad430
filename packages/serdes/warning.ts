// Problems that do not stop a serde, but that the application should know of.

export interface SerdeWarning {
  readonly code: "ODRADEK_MESSAGE_INDEXES";
  /** The problem and its remedy. */
  readonly message: string;
}

export type SerdeWarningListener = (warning: SerdeWarning) => void;

export function emitSerdeWarning({ code, message }: SerdeWarning): void {
  process.emitWarning(message, { type: "OdradekWarning", code });
}
