import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { describePrivileges, describeProgram } from '#agent/lib/services/containers.ts';
import { describeField, fieldDiffs } from '#agent/lib/services/difference.ts';
import type { ServiceSpec } from '#agent/lib/services/spec.ts';
import { isPrivileged, versionOf } from '#agent/lib/services/versions.ts';
import {
  access,
  change,
  type Explanation,
  loss,
  onDelete,
  onPut,
  type WriteContext,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { PROTECTED_KEYS } from '#agent/platform/definitions/protected-services.ts';
import { APPROVAL_KEYS } from './permissions.ts';
import { definition, type Definition, deployments, KEYS } from './records.ts';
import { DELEGATION_KEYS } from './delegations.ts';

const specIn = (stored: unknown): ServiceSpec | undefined => definition.safeParse(stored).data?.spec;
const isChanged = (name: string, { names }: WriteContext): boolean => names(KEYS.definitions).includes(name);

/** For `NAME` or `NAME/VERSION`. */
const bookkeeping = (key: string, context: WriteContext): Explanation =>
  isChanged(key.split('/')[0] ?? '', context) ? [] : undefined;

const ofRemoved = (name: string, { after }: WriteContext): Explanation =>
  after(KEYS.definitions + name) === undefined ? [] : undefined;

/** An approval must be for the definition that the approver reads, and for no more replicas. */
function approval(key: string, context: WriteContext, replicas = 0): Explanation {
  const [name = ''] = key.split('/');
  const spec = isChanged(name, context) ? specIn(context.after(KEYS.definitions + name)) : undefined;
  return spec !== undefined && key === `${name}/${versionOf(spec)}` && replicas <= spec.replicas ? [] : undefined;
}

function explainDefinition(
  name: string,
  { spec, restore }: Definition,
  { current, nameOf }: WriteContext,
): Explanation {
  const stored = specIn(current(KEYS.definitions + name));
  // A member can store a definition without approval, so only an approved one may shorten the text.
  const isApproved =
    stored !== undefined && current(`${APPROVAL_KEYS.approvals}${name}/${versionOf(stored)}`) !== undefined;
  const where = `${String(spec.replicas)} of ${spec.on.map((node) => nameOf(node)).join(', ') || 'all nodes'}`;
  const fields = fieldDiffs(isApproved ? stored : undefined, spec).filter(
    ({ field }) => field !== 'on' && field !== 'replicas',
  );
  const danger = isPrivileged(spec) ? access : change;
  return [
    danger(`run the service ${name} on ${where} with ${describePrivileges(spec, name)}: ${describeProgram(spec)}`),
    ...(spec.replicas === 0 ? [loss(`stop the service ${name} and keep its definition`)] : []),
    ...(restore === undefined ? [] : [loss(`return the volumes of ${name} to the snapshot ${restore}`)]),
    ...fields.map((field) =>
      change(
        `set ${field.container === undefined ? '' : `in the container ${field.container}, `}${describeField(field)}`,
      ),
    ),
  ];
}

export const rules: readonly WriteRule[] = [
  onPut(KEYS.definitions, definition, explainDefinition),
  onDelete(KEYS.definitions, (name) => [loss(`stop the service ${name} and remove its definition`)]),
  onPut(KEYS.deployments, deployments, (name, { sources }, context) => {
    if (!isChanged(name, context)) return undefined;
    const known = deployments.safeParse(context.current(KEYS.deployments + name)).data?.sources ?? [];
    const isKnown = sources.every(({ digest }) => known.some((other) => other.digest === digest));
    return isKnown ? [] : [change(`store new Compose files for ${name}`)];
  }),
  ...[KEYS.histories, PROTECTED_KEYS].map((prefix) =>
    onPut(prefix, z.unknown(), (name, _, context) => bookkeeping(name, context)),
  ),
  ...[KEYS.histories, KEYS.placements, KEYS.deployments].map((prefix) => onDelete(prefix, ofRemoved)),
  ...Object.values(APPROVAL_KEYS).map((prefix) => onDelete(prefix, bookkeeping)),
  onPut(APPROVAL_KEYS.approvals, z.literal(true), (key, _, context) =>
    context.names(APPROVAL_KEYS.scopes).includes(key) && context.after(APPROVAL_KEYS.scopes + key) !== undefined
      ? approval(key, context)
      : undefined,
  ),
  onPut(DELEGATION_KEYS, z.boolean(), (key, isActive, { nameOf }) => {
    const [name = '', node = ''] = key.split('/');
    return isActive
      ? [
          access(
            `let ${nameOf(node)} choose new images for ${name} without further approval; they get its data, grants and secrets`,
          ),
        ]
      : [change(`stop letting ${nameOf(node)} choose new images for ${name}`)];
  }),
  onPut(APPROVAL_KEYS.active, z.literal(true), (key, _, context) => approval(key, context)),
  onPut(APPROVAL_KEYS.scopes, z.object({ replicas: z.int(), author: authorSchema }), (key, { replicas }, context) =>
    approval(key, context, replicas),
  ),
];
