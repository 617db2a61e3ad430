// Finds the password of a KafkaUser in the Secrets of the files.

import { metadataOf, nameOf } from "./kubernetes.ts";
import type { YamlValue } from "./yaml_value.ts";

/** The Secrets of all namespaces, by name. */
export type SecretsByName = ReadonlyMap<string, readonly YamlValue[]>;

/** Without a reference, the password is in the Secret that Strimzi names after the user. */
export function passwordOfUser(
  user: YamlValue,
  secrets: SecretsByName,
  warnings: string[],
): string | undefined {
  const { password } = user
    .required("spec")
    .required("authentication")
    .fields(["type", "password"]);
  const reference = password?.required("valueFrom").required("secretKeyRef");
  const name = reference?.required("name").string() ?? nameOf(user);
  const named = secrets.get(name) ?? [];
  const namespace = metadataOf(user, "namespace");
  const byNamespace = Map.groupBy(named, (one) => metadataOf(one, "namespace"));
  // A resource without a namespace gets that of kubectl's context, which could be any.
  const [first, ...others] =
    byNamespace.get(namespace) ??
    (namespace === undefined ? named : (byNamespace.get(undefined) ?? []));
  if (first === undefined) {
    const why = `ignoring Secret ${name}, which is not in the user's namespace ${namespace}`;
    if (named.length > 0) warnings.push(`${user.origin}: ${why}`);
    return undefined;
  }
  const key = reference?.required("key").string() ?? "password";
  const text = secretValue(first, key);
  const remedy = `keep only one in the namespace of KafkaUser ${nameOf(user)}`;
  others
    .find((other) => secretValue(other, key) !== text)
    ?.fail(`Secret ${name} is already declared in ${first.origin}; ${remedy}`);
  return text;
}

function secretValue(secret: YamlValue, key: string): string {
  const plain = secret.optional("stringData")?.optional(key);
  if (plain !== undefined) return plain.nonEmptyString();
  const encoded =
    secret.optional("data")?.optional(key) ?? secret.fail(`the Secret has no key ${key}`);
  const base64 = encoded.nonEmptyString().replaceAll(/\s/g, "");
  const text = Buffer.from(base64, "base64").toString();
  const isValid = Buffer.from(text).toString("base64") === base64;
  return isValid ? text : encoded.fail(`${key} is not a base64-encoded UTF-8 string`);
}
