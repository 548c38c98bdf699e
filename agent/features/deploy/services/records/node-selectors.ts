/** What a definition says about single nodes, which it names directly or by a label. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Assignment } from './records.ts';
import { mapContainers } from './saved-service.ts';

const labelsOf = (node?: NodeView): [string, string][] => Object.entries(node?.capabilities?.labels ?? {});

/** `selector` is a node's name, or a label as KEY=VALUE. */
export const selects = (selector: string, node: NodeView | undefined): boolean =>
  selector.toLowerCase() === node?.name.toLowerCase() || labelsOf(node).some((label) => label.join('=') === selector);

export const canariesOf = ({ canary }: ServiceSpec): readonly string[] => canary?.match(/[^\s,]+/g) ?? [];

/** Undefined unless the service is global. A node's name overrides its labels, and a label those before it in the alphabet. */
export function variablesOn(node: NodeView, { mode, nodeEnv = {} }: ServiceSpec): Assignment['variables'] {
  if (mode !== 'global') return undefined;
  const variables: NonNullable<Assignment['variables']> = { ROBONET_NODE: node.name };
  for (const [key, value] of labelsOf(node))
    variables[`ROBONET_LABEL_${key.toUpperCase().replace(/\W/g, '_')}`] = value;
  const selectors = Object.keys(nodeEnv).filter((selector) => selects(selector, node));
  selectors.sort().sort((a, b) => Number(b.includes('=')) - Number(a.includes('=')));
  for (const selector of selectors) Object.assign(variables, nodeEnv[selector]);
  return variables;
}

/** As it starts on its node. The result's `spec` no longer has the digest `version`. */
export function withVariables(assignment: Assignment): Assignment {
  const { spec, variables } = assignment;
  if (variables === undefined) return assignment;
  const plain = Object.entries(variables).filter((entry): entry is [string, string] => typeof entry[1] === 'string');
  const own = mapContainers(spec, (each) => ({ ...each, environment: { ...each.environment, ...variables } }));
  return { ...assignment, spec: { ...own, env: { ...spec.env, ...Object.fromEntries(plain) } } };
}
