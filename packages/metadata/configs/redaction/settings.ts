// Redacts settings, environment lists, properties files and JAAS files by parsing them. The result
// is written anew from what was parsed, so comments and text that cannot be parsed are left out.

import { parseProperties } from "@odradek/base/texts/properties";
import { describeOption, type JaasEntry, JaasSyntax, parseJaasFile } from "../security/jaas.ts";
import { HIDDEN } from "../security/redact.ts";
import { holdsOptions, redactCommandLine } from "./command_line.ts";
import { isHarmlessSetting, isHarmlessValue, isSettingName } from "./harmless.ts";

/** The value of a property or of an environment variable, as a report shows it. */
export function redactSetting(name: string, value: string): string {
  if (holdsOptions(name)) return redactCommandLine(value);
  // A value with several lines may have swallowed the settings after it.
  const isShown = isHarmlessSetting(name) && !/[\r\n]/.test(value.trim());
  return isShown || isHarmlessValue(value) ? value : HIDDEN;
}

/** An entry of an environment list: `NAME=value`, or only the name. */
export function redactVariable(entry: string): string {
  const [, name, value] = /^([A-Za-z_][\w.-]*)=([\s\S]*)$/.exec(entry) ?? [];
  if (name === undefined || value === undefined) return isSettingName(entry) ? entry : HIDDEN;
  return `${name}=${redactSetting(name, value)}`;
}

/** A JAAS file, a properties file or an env file. Nothing is left of a file in another format. */
export function redactConfigFile(text: string): string {
  try {
    return redactJaasFile(text) ?? redactProperties(text);
  } catch (error) {
    if (error instanceof SyntaxError) return `${HIDDEN}\n`;
    throw error;
  }
}

function redactProperties(text: string): string {
  const lines = parseProperties(text).map(({ name, text: value }) => {
    const isSetting = value === "" ? isHarmlessSetting(name) : isSettingName(name);
    return isSetting ? `${name}=${redactSetting(name, value)}\n` : `${HIDDEN}\n`;
  });
  return lines.filter((line, i) => line !== `${HIDDEN}\n` || lines[i - 1] !== line).join("");
}

/** Undefined if the text is not a JAAS file. */
function redactJaasFile(text: string): string | undefined {
  try {
    const sections = [...parseJaasFile(text)].map(
      ([name, entries]) => `${name} {\n${entries.map(redactJaasEntry).join("")}};\n`,
    );
    return sections.join("");
  } catch (error) {
    if (error instanceof JaasSyntax) return undefined;
    throw error;
  }
}

function redactJaasEntry({ module, options }: JaasEntry): string {
  const lines = [...options].map(([name, value], index) => {
    const shownName = describeOption(name, index) === name ? name : HIDDEN;
    const isShown = name === "username" || isHarmlessValue(value);
    return `\n    ${shownName}=${JSON.stringify(isShown ? value : HIDDEN)}`;
  });
  return `  ${module.endsWith("LoginModule") ? module : HIDDEN}${lines.join("")};\n`;
}
