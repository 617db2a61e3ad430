// The override of the limits that keep the input of a command within 512 MB of memory.

export const LARGE_INPUT_VARIABLE = "ODRADEK_ALLOW_LARGE_INPUT";
export const LARGE_INPUT_REMEDY = `set ${LARGE_INPUT_VARIABLE}=true to use more memory`;

export function exceedsLimit(count: number, max: number): boolean {
  return count > max && process.env[LARGE_INPUT_VARIABLE] !== "true";
}
