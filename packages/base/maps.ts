// Functions on maps that Node.js 22 lacks.

/** As `Map.prototype.getOrInsertComputed`. */
export function getOrInsert<K, V extends object>(
  map: Map<K, V>,
  key: K,
  create: (key: K) => NoInfer<V>,
): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = create(key)));
  return value;
}
