// A request in a version that Kafka 4 has removed (KIP-896). Unlike other malformed input, it comes
// from an application that an operator has to find and upgrade.

import { Malformed } from "@odradek/protocol/wire/malformed";

export class RemovedVersion extends Malformed {}
