// A map with text keys that finds all keys with which a text begins in one walk over that text,
// however many keys there are. It is a radix tree: each node has the part of the key that follows
// its parent's, and siblings differ in their first character.

export class PrefixTree<V> {
  readonly #root: Node<V> = { part: "", value: undefined, children: undefined };

  /** The values of all keys with which a text begins, of the shortest key first. */
  along(text: string): V[] {
    const found: V[] = [];
    let node: Node<V> | undefined = this.#root;
    for (let at = 0; node !== undefined && text.startsWith(node.part, at);) {
      if (node.value !== undefined) found.push(node.value);
      at += node.part.length;
      node = node.children?.get(text.charCodeAt(at));
    }
    return found;
  }

  get(key: string): V | undefined {
    return this.#path(key)?.at(-1)?.value;
  }

  set(key: string, value: V): void {
    let node = this.#root;
    for (let at = 0; at < key.length;) {
      const first = key.charCodeAt(at);
      node.children ??= new Map();
      const child = node.children.get(first);
      if (child === undefined) {
        node.children.set(first, { part: key.slice(at), value, children: undefined });
        return;
      }
      const length = commonLength(child.part, key, at);
      if (length < child.part.length) node.children.set(first, split(child, length));
      node = node.children.get(first) as Node<V>;
      at += length;
    }
    node.value = value;
  }

  delete(key: string): void {
    const path = this.#path(key) ?? [];
    const last = path.at(-1);
    if (last === undefined) return;
    last.value = undefined;
    for (let i = path.length - 1; i > 0; i--) {
      const [parent, node] = [path[i - 1] as Node<V>, path[i] as Node<V>];
      if (node.value !== undefined || (node.children?.size ?? 0) > 1) return;
      const [only] = node.children?.values() ?? [];
      const first = node.part.charCodeAt(0);
      if (only === undefined) parent.children?.delete(first);
      else parent.children?.set(first, { ...only, part: node.part + only.part });
    }
  }

  /** The nodes from the root to that of a key; undefined: the key was never set. */
  #path(key: string): Node<V>[] | undefined {
    const path = [this.#root];
    for (let at = 0; at < key.length;) {
      const node = path.at(-1)?.children?.get(key.charCodeAt(at));
      if (node === undefined || !key.startsWith(node.part, at)) return undefined;
      path.push(node);
      at += node.part.length;
    }
    return path;
  }
}

interface Node<V> {
  readonly part: string;
  /** Undefined: the node is only a place where keys part. */
  value: V | undefined;
  /** Nodes by the first character of their part. A leaf has no map, which saves memory. */
  children: Map<number, Node<V>> | undefined;
}

function commonLength(part: string, key: string, at: number): number {
  let length = 0;
  while (length < part.length && part.charCodeAt(length) === key.charCodeAt(at + length)) length++;
  return length;
}

/** A node for the first characters of a part, with the rest of the node below it. */
function split<V>({ part, value, children }: Node<V>, length: number): Node<V> {
  const rest = { part: part.slice(length), value, children };
  return {
    part: part.slice(0, length),
    value: undefined,
    children: new Map([[rest.part.charCodeAt(0), rest]]),
  };
}
