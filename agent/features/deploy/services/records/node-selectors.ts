/** Applies the parts of a definition that concern single nodes, which it selects by name or by label. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Assignment } from './records.ts';
import { mapContainers } from './saved-service.ts';
import { wasCalled } from '#agent/platform/peers/selection.ts';

const labelsOf = (node?: NodeView): [string, string][] => Object.entries(node?.capabilities?.labels ?? {});

/** Whether a selector matches the node. `selector` is a node's present or former name, or a label as KEY=VALUE. */
export function selects(selector: string, node: NodeView | undefined): boolean {
  if (node === undefined) return false;
  const isNamed = selector.toLowerCase() === node.name.toLowerCase() || wasCalled(node, selector);
  return isNamed || labelsOf(node).some((label) => label.join('=') === selector);
}

export const canariesOf = ({ canary }: ServiceSpec): readonly string[] => canary?.match(/[^\s,]+/g) ?? [];

/**
 * Returns the variables that a global service gets on a node, and undefined for any other service. Variables for the
 * node's name override those for its labels, and a label overrides the labels before it in the alphabet.
 */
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

/**
 * Returns the assignment with its node's variables merged into `spec`, ready to start. The digest of the resulting
 * `spec` no longer equals `version`.
 */
export function withVariables(assignment: Assignment): Assignment {
  const { spec, variables } = assignment;
  if (variables === undefined) return assignment;
  const plain = Object.entries(variables).filter((entry): entry is [string, string] => typeof entry[1] === 'string');
  const own = mapContainers(spec, (each) => ({ ...each, environment: { ...each.environment, ...variables } }));
  return { ...assignment, spec: { ...own, env: { ...spec.env, ...Object.fromEntries(plain) } } };
}
