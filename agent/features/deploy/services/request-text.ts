import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { doubtAbout } from '#agent/features/deploy/images/contract.ts';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { describeProgram, nameProgram } from './public/containers.ts';
import { describeAccess, describeRun, onlyStopsOrScales, purposeOfChange, titleOf } from './deployment/change-text.ts';
import { fieldDiffs, fieldStep } from './public/difference.ts';
import type { HiddenValues } from './public/hidden-values.ts';
import { serviceName, type ServiceSpec } from './public/spec.ts';
import { hasValues } from './public/values.ts';
import { isPrivileged, reachesBeyondItself, versionOf } from './public/versions.ts';
import {
  access,
  change,
  detail,
  type Effect,
  type Explanation,
  loss,
  inOrderTo,
  onDelete,
  onPut,
  type WriteContext,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { PROTECTED_KEYS } from '#agent/platform/definitions/protected-services.ts';
import { parseAid } from '#mesh/hcth/identity-text.ts';
import { CONFIRMATION_KEYS } from './cluster/confirmed.ts';
import { confirmation } from './preparation/confirmations.ts';
import { APPROVAL_KEYS } from './cluster/permissions.ts';
import {
  definition,
  type Definition,
  deployments,
  KEYS,
  placement,
  type Placement,
  describeRestore,
} from './records/records.ts';
import { delegation, type Delegation, DELEGATION_KEYS } from './records/delegations.ts';
import { decryptRecord } from './records/decrypt-record.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { secretTitles } from '#mesh/approvals/secret-titles.ts';

const FIELDS_IN_SUMMARY = ['on', 'replicas', 'grant'];

const specIn = (stored: unknown): ServiceSpec | undefined => definition.safeParse(stored).data?.spec;

/** The requester chose the version of an encrypted definition, and only a node with the key can check it. */
const unchecked = (name: string, { sealed }: ServiceSpec): readonly Effect[] =>
  sealed === undefined
    ? []
    : [access(`use values for ${name} that this node cannot decrypt; a voter shows and checks them`)];

const isChanged = (name: string, { names }: WriteContext): boolean => names(KEYS.definitions).includes(name);

/**
 * Accepts, with no text, a write that accompanies a change of the same service's definition. `key` is `NAME` or
 * `NAME/VERSION`.
 */
const bookkeeping = (key: string, context: WriteContext): Explanation =>
  isChanged(key.split('/')[0] ?? '', context) ? [] : undefined;

const ofRemoved = (name: string, { after }: WriteContext): Explanation =>
  after(KEYS.definitions + name) === undefined ? [] : undefined;

const withProgram = (effect: Effect, spec: ServiceSpec): Effect => ({
  ...effect,
  text: `${effect.text}; it runs ${describeProgram(spec)}`,
  publicText: `${effect.text}; it runs ${nameProgram(spec)}`,
  ...(hasValues(spec) && { hasAppValues: true }),
});

/** Describes each changed field, except the `omitted` ones. Whoever may not approve gets the texts without values. */
function fieldDetails(
  before: ServiceSpec | undefined,
  after: ServiceSpec,
  prefix: string,
  omitted: readonly string[] = [],
): readonly Effect[] {
  const textsWith = (hidden: HiddenValues): string[] =>
    fieldDiffs(before, after, undefined, hidden)
      .filter(({ field }) => !omitted.includes(field))
      .map((field) => prefix + fieldStep(field));
  const publicTexts = after.containers === undefined ? [] : textsWith('all');
  return textsWith('passwords').map((text, index) => {
    const publicText = publicTexts[index] ?? text;
    return { ...detail(text), ...(publicText !== text && { publicText, hasAppValues: true }) };
  });
}

/** Marks a definition's effects as ones that a manager may request, unless the definition needs an admin. */
function ofDefinition(name: string, spec: ServiceSpec, effects: readonly Effect[]): readonly Effect[] {
  const needsAdmin = !serviceName.safeParse(name).success || reachesBeyondItself(name, spec);
  return needsAdmin ? effects : effects.map((effect) => ({ ...effect, managedApps: [name] }));
}

/**
 * Accepts the write of an approval only if it is for a definition that the approver reads, and for no more replicas
 * than that has.
 */
function approval(key: string, context: WriteContext, replicas = 0): Explanation {
  const [name = ''] = key.split('/');
  const stored = isChanged(name, context)
    ? definition.safeParse(context.after(KEYS.definitions + name)).data
    : undefined;
  const spec = stored && { ...stored.spec, replicas: stored.movingIn?.replicas ?? stored.spec.replicas };
  const placed = context.names(KEYS.placements).includes(name) ? context.after(KEYS.placements + name) : undefined;
  const fallbacks = Object.values(placement.safeParse(placed).data?.versions ?? {});
  const isCovered = (each: ServiceSpec): boolean => key === `${name}/${versionOf(each)}` && replicas <= each.replicas;
  return spec !== undefined && [spec, ...fallbacks].some(isCovered) ? [] : undefined;
}

/**
 * Describes the version from before `app down`, which returns if the new definition fails, by how it differs from that
 * definition.
 */
function explainFallback(name: string, { replicas, versions }: Placement, context: WriteContext): Explanation {
  const next = isChanged(name, context) ? specIn(context.after(KEYS.definitions + name)) : undefined;
  if (next === undefined || replicas.length > 0) return undefined;
  return Object.values(versions).flatMap((spec) => [
    ...ofDefinition(name, spec, [
      withProgram(access(`if that fails, run the earlier version of ${name}${describeAccess(name, spec)}`), spec),
      ...fieldDetails(next, spec, 'if that fails, '),
    ]),
    ...unchecked(name, spec),
  ]);
}

function explainDelegation(key: string, value: Delegation, { current, nameOf }: WriteContext): Explanation {
  const [name = ''] = key.split('/');
  const { node, witnesses, pushed, isActive } = value;
  if (!isActive) {
    const onlyEnds = isDeepStrictEqual(delegation.safeParse(current(DELEGATION_KEYS + key)).data, {
      ...value,
      isActive: true,
    });
    return onlyEnds ? [change(`stop letting ${nameOf(node)} choose new images for ${name}`)] : undefined;
  }
  const who = witnesses.length === 0 ? 'alone' : `with ${witnesses.map((each) => nameOf(each)).join(' or ')}`;
  return inOrderTo(`update ${name} unattended`, [
    access(
      `let ${nameOf(node)} ${who} choose new images for ${name} without further approval; they get its data, grants and secrets, and a voter may take over`,
    ),
    ...(value.followsCatalog === true
      ? [access("accept other tags of the same images, as the app's catalogue names them")]
      : []),
    ...pushed.map((image) => access(`accept pushed images under the tag ${image}`)),
  ]);
}

function describeMoveIn(name: string, { by, replicas }: NonNullable<Definition['movingIn']>, node: string): string {
  // A caller without a key has the name of its node.
  const who = by === node ? `the node ${node}` : `${by}, on the node ${node},`;
  const started = replicas === 1 ? name : `${name} with ${String(replicas)} replicas`;
  return `let ${who} fill the app's volumes from Docker, show them in the project's folders, and then start ${started}`;
}

function explainDefinition(
  name: string,
  next: Definition,
  { current, ofAnyFeature, nameOf }: WriteContext,
): Explanation {
  const { spec, restore, movingIn } = next;
  const stored = specIn(current(KEYS.definitions + name));
  // A member can store a definition without approval, so only an approved definition may shorten the text.
  const isApproved =
    stored !== undefined && current(`${APPROVAL_KEYS.approvals}${name}/${versionOf(stored)}`) !== undefined;
  const isStop = spec.replicas === 0 && movingIn === undefined;
  // A stop grants nothing, unless its approval would be the first for these privileges.
  const grantsNothing = isStop && onlyStopsOrScales(stored, spec) && (isApproved || !isPrivileged(spec));
  const run = describeRun(name, { ...spec, on: spec.on.map((node) => nameOf(node)) });
  const fields = fieldDetails(isApproved ? stored : undefined, spec, '', FIELDS_IN_SUMMARY);
  // The requester chose both the name of an image and its digest.
  const doubts = Object.entries(spec.containers ?? {}).flatMap(([container, { image, pin }]) => {
    const isKept = isApproved && stored.containers?.[container]?.pin?.digest === pin?.digest;
    const doubt = pin === undefined || isKept ? undefined : doubtAbout(image, pin.digest, ofAnyFeature);
    return doubt === undefined ? [] : access(`use as ${image} an image that ${doubt}`);
  });
  const danger = isPrivileged(spec) ? access : change;
  const effects = [
    ...(grantsNothing ? [] : [withProgram(danger(run), spec)]),
    ...doubts,
    ...(movingIn === undefined ? [] : [access(describeMoveIn(name, movingIn, nameOf(movingIn.node)))]),
    ...(isStop && stored !== undefined ? [loss(`keep ${name} stopped until someone starts it; its data stays`)] : []),
    ...(restore === undefined ? [] : [loss(`return the volumes of ${name} to ${describeRestore(spec, restore)}`)]),
    ...fields,
  ];
  return [
    ...ofDefinition(name, spec, inOrderTo(purposeOfChange(name, stored, next), effects)),
    ...unchecked(name, spec),
  ];
}

/** Lets a node with an app's key explain its definitions, and compare them with what an admin has signed. */
export async function decrypterOf(platform: Platform): Promise<(key: string, value: Uint8Array) => Uint8Array> {
  const { dataKeys } = await platform.use('secrets');
  return (key, value) => decryptRecord(key, value, dataKeys);
}

export const rules: readonly WriteRule[] = [
  onPut(CONFIRMATION_KEYS, confirmation, (key, { secrets }, { nameOf }) => {
    const who = parseAid(key) === undefined ? `each machine that joins with the invitation ${key}` : nameOf(key);
    return inOrderTo(
      `trust ${parseAid(key) === undefined ? 'invited machines' : who} with the data and passwords of all apps`,
      [
        access(
          `verify ${who}, and give it the data, private values and certificates of all apps, and the backups' credentials`,
        ),
        access('let it keep the private values of apps that are pinned to other nodes'),
        ...secretTitles(Object.keys(secrets)).map((title) => access(`let it read ${title}`)),
        change('install Podman, btrfs-progs and restic on it'),
      ],
    );
  }),
  onPut(KEYS.definitions, definition, explainDefinition),
  onDelete(KEYS.definitions, (name, { current }) => {
    const title = titleOf(name, specIn(current(KEYS.definitions + name)));
    return inOrderTo(`remove ${title}`, [loss(`stop ${title} and remove its definition`)]);
  }),
  onPut(KEYS.deployments, deployments, (name, { sources }, context) => {
    if (!isChanged(name, context)) return undefined;
    const known = deployments.safeParse(context.current(KEYS.deployments + name)).data?.sources ?? [];
    const isKnown = sources.every(({ digest }) => known.some((other) => other.digest === digest));
    return isKnown ? [] : [{ ...detail(`store new Compose files for ${name}`), managedApps: [name] }];
  }),
  ...[KEYS.histories, PROTECTED_KEYS].map((prefix) =>
    onPut(prefix, z.unknown(), (name, _, context) => bookkeeping(name, context)),
  ),
  ...[KEYS.histories, KEYS.placements, KEYS.deployments, KEYS.sealings].map((prefix) => onDelete(prefix, ofRemoved)),
  ...Object.values(APPROVAL_KEYS).map((prefix) => onDelete(prefix, bookkeeping)),
  onPut(APPROVAL_KEYS.approvals, z.literal(true), (key, _, context) =>
    context.names(APPROVAL_KEYS.scopes).includes(key) && context.after(APPROVAL_KEYS.scopes + key) !== undefined
      ? approval(key, context)
      : undefined,
  ),
  onPut(KEYS.placements, placement, explainFallback),
  onPut(DELEGATION_KEYS, delegation, explainDelegation),
  onPut(APPROVAL_KEYS.active, z.literal(true), (key, _, context) => approval(key, context)),
  onPut(APPROVAL_KEYS.scopes, z.object({ replicas: z.int(), author: authorSchema }), (key, { replicas }, context) =>
    approval(key, context, replicas),
  ),
];
