// Reads the last stage of a Dockerfile: what it does to its base image, as a script of the shell,
// and how containers of the image start.

export interface Stage {
  /** Changes the files below the folder in which it runs. It finds `$CONTEXT` and `$BUILD`. */
  readonly script: string;
  /** What containers run: their arguments, else the image's command. */
  readonly entrypoint: string;
  /** `export …`, a line for each `ENV`. */
  readonly variables: string;
  /** The last `USER`, as `uid:gid`. */
  readonly user: string;
}

interface Instruction {
  readonly name: string;
  readonly text: string;
}

/**
 * `$CONTEXT` is the checkout, `$BUILD` what the stage before has made. Instructions that only
 * describe the image are overlooked.
 */
export function readLastStage(dockerfile: string): Stage {
  const all = instructionsOf(dockerfile);
  const begin = all.findLastIndex(({ name }) => name === "FROM");
  const lines = ["set -e", COPY];
  let variables = "";
  let command = "";
  let user = "0:0";
  let folder = "/";
  for (const { name, text } of all.slice(begin + 1)) {
    if (name === "ENV") variables += `export ${text}\n`;
    else if (name === "USER") user = text;
    else if (name === "WORKDIR") folder = text;
    else if (name === "COPY") lines.push(copyLine(text));
    else if (name === "RUN") {
      const inside = `${variables}cd ${folder}\n${text}`;
      lines.push(`chroot --userspec=${user} . sh -ec ${quote(inside)}`);
    } else if (name === "CMD") {
      command = (JSON.parse(text) as readonly string[]).map(quote).join(" ");
    } else if (!["VOLUME", "EXPOSE", "HEALTHCHECK"].includes(name)) {
      throw new Error(`Dockerfile: ${name} is not carried out here yet`);
    }
  }
  const entrypoint =
    `#!/bin/sh\n${variables}cd ${folder}\n` + `[ $# -gt 0 ] || set -- ${command}\nexec "$@"\n`;
  return { script: `${lines.join("\n")}\n`, entrypoint, variables, user };
}

function instructionsOf(dockerfile: string): readonly Instruction[] {
  return dockerfile
    .replaceAll(/^\s*#.*\n/gm, "")
    .replaceAll(/\\\n/g, "")
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => {
      const [name = "", ...words] = line.split(" ");
      return { name, text: words.join(" ").trim() };
    });
}

/** Copies as Docker does: a folder means what is in it. */
const COPY = `copy() {
  if [ -d "$1" ]; then mkdir -p "$2" && cp -a "$1/." "$2"
  else case $2 in
    */) mkdir -p "$2" ;;
    *) mkdir -p "$(dirname "$2")" ;;
    esac && cp -a "$1" "$2"
  fi
}`;

function copyLine(text: string): string {
  const words = text.split(" ");
  const from = words.some((word) => word.startsWith("--from=")) ? "$BUILD" : "$CONTEXT";
  const paths = words.filter((word) => !word.startsWith("--"));
  const to = paths.pop() ?? "";
  return paths.map((path) => `copy "${from}/${path}" ".${to}"`).join("\n");
}

export function quote(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
