/** Divides a rollout of settings or of a service into stages. By default: one canary, then stages that double in size. */
export function stagesOf<Node>(nodes: readonly Node[], firstSize = 1, laterSize?: number): Node[][] {
  const stages: Node[][] = [];
  const rest = [...nodes];
  for (let size = firstSize; rest.length > 0; size = laterSize ?? 2 * size) stages.push(rest.splice(0, size));
  return stages;
}
