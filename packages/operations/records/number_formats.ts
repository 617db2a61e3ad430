// The big-endian numbers of Kafka's serializers, as decimal strings.

export interface NumberFormat {
  readonly sizeBytes: number;
  read(view: DataView): string;
  /** Returns false if `text` is not a number of this type. */
  write(view: DataView, text: string): boolean;
}

function integer(sizeBytes: number, read: (view: DataView) => number | bigint): NumberFormat {
  return {
    sizeBytes,
    read: (view) => `${read(view)}`,
    write(view, text) {
      if (!/^-?\d{1,19}$/.test(text)) return false;
      const value = BigInt(text);
      for (let i = 0; i < sizeBytes; i++) {
        view.setUint8(sizeBytes - 1 - i, Number((value >> BigInt(8 * i)) & 0xffn));
      }
      return BigInt(read(view)) === value;
    },
  };
}

function floating(bits: 32 | 64): NumberFormat {
  return {
    sizeBytes: bits / 8,
    read: (view) => `${view[`getFloat${bits}`](0)}`,
    write(view, text) {
      view[`setFloat${bits}`](0, Number(text));
      const stored = view[`getFloat${bits}`](0);
      return Number.isFinite(stored) ? text.trim() !== "" : text === `${stored}`;
    },
  };
}

export const NUMBER_FORMATS = {
  integer: integer(4, (view) => view.getInt32(0)),
  long: integer(8, (view) => view.getBigInt64(0)),
  short: integer(2, (view) => view.getInt16(0)),
  double: floating(64),
  float: floating(32),
} as const;
