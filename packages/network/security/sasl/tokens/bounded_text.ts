// Answers of identity providers: keys and tokens, which have a few kilobytes.

const LENGTH_MAX = 1024 * 1024;

/** The text of an answer. Throws as soon as it is too long, whatever would still come. */
export async function boundedText(body: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  for await (const bytes of body) {
    text += decoder.decode(bytes, { stream: true });
    if (text.length > LENGTH_MAX) throw new Error("its response is too large");
  }
  return text + decoder.decode();
}
