/** Makes the plan of a deployment. Every requested change of a definition comes through here, and so does its dry run. */
import { APP_LIMITS } from '#agent/lib/compose/limits.ts';
import { type DeploymentPlan, type DeployRequest, deployTarget } from '../public/deployment.ts';
import { describeFields, fieldDiffs } from '../public/difference.ts';
import { withReferences } from '../public/hidden-values.ts';
import { serviceSpec } from '../public/spec.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Api, ApiContext, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { Applied } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';
import { preferredNodes, withoutSecret } from '../cluster/rank-nodes.ts';
import { definitionFor, hiddenInPlan } from '../cluster/value-access.ts';
import { noteKeptVolumes, noteUntrustedImages } from './kept-values.ts';
import type { Registry } from './registry.ts';
import { changedValues } from './changed-values.ts';
import { dataEffects, windowEffects } from './data-effects.ts';
import type { Draft } from './draft.ts';
import { earlierSourceOf } from './earlier-source.ts';
import { effectsOf } from './effects.ts';
import { checkMoveIn, unfinishedMove } from './move-in.ts';
import { requireHostPaths } from './placement.ts';
import { overridesAfter } from './kept-settings.ts';
import { downloadsOf } from './images.ts';
import { sourceOf, wantedSpec } from './targets.ts';
import { reachesBeyondItself } from '../public/versions.ts';
import { despiteRestarts } from './restarting-nodes.ts';
import { Readable } from 'node:stream';
import { openedTarget, planEncryption } from './encryption-steps.ts';

type Input = ParsedInputOf<Api['services.plan']>;

/** A request that has its target needs no body. */
type Context = Pick<ApiContext, 'principal' | 'signal'> & Partial<Pick<ApiContext, 'body'>>;

export interface Planned {
  readonly request: DeployRequest;
  readonly plan: DeploymentPlan;
  readonly draft: Draft;
  /** What `commit` would return. */
  readonly preview: Applied;
  /**
   * Commits the deployment with one compare-and-swap, or requests its approval. Only `commitDeployment` calls this. A
   * new secret is part of that approval request, or else gets its own request, which is passed to `awaitApproval`.
   */
  readonly commit: (id: string, awaitApproval: (request: string) => Promise<void>) => Promise<Applied>;
}

/**
 * Plans a deployment without changing anything. `undo` is set when reverting a node's change, and names the source and
 * the data to restore.
 */
export async function makePlan(
  parts: Parts,
  registry: Registry,
  input: Input | DeployRequest,
  context: Context,
  undo?: Pick<Draft, 'source' | 'restore'>,
): Promise<Planned> {
  const request = await requestOf(input, context);
  return despiteRestarts(parts.platform, context.signal, () => planRequest(parts, registry, request, context, undo));
}

async function planRequest(
  parts: Parts,
  registry: Registry,
  asked: DeployRequest,
  context: Context,
  undo: Pick<Draft, 'source' | 'restore'> | undefined,
): Promise<Planned> {
  const { records, nodes } = parts;
  const { target, canary, ...options } = asked;
  const { name } = options;
  await parts.encryption.borrow(target.kind === 'rename' ? target.from : name, context.principal);
  const existing = await records.definitions.get(name);
  const revision = existing?.revision ?? 0;
  const draft = { ...emptyDraft(parts, name, context), ...undo, current: existing?.value.spec };
  const movesIn = target.kind === 'compose' && target.moveIn !== undefined;
  if (existing?.value.movingIn !== undefined && !movesIn) throw unfinishedMove(name);
  const targeted = await wantedSpec(draft, await openedTarget(draft, target, undo !== undefined));
  const given = { ...targeted, ...(canary !== undefined && { canary }) };
  // Through JSON, so that the definition has no undefined fields, as when it is read from the store.
  const wanted = validate(serviceSpec, JSON.parse(JSON.stringify(given)));
  await noteUntrustedImages(draft, wanted);
  await parts.volumes.connect(wanted);
  noteKeptVolumes(draft, target, wanted);
  const { by, current, newSecret, unreadableOrigin } = draft;
  const pendingSecret = newSecret?.name;
  const request = {
    ...options,
    kind: target.kind === 'place' ? ('spec' as const) : target.kind,
    isUnattended: target.kind === 'update' && target.pins !== undefined,
    restore: draft.restore,
    succession: draft.succession,
    ...(undo && { action: 'undone' as const }),
    ifRevision: options.ifRevision ?? revision,
    moveIn: draft.moveIn,
    keepsUnreadableValues: unreadableOrigin !== undefined,
    folderNode: draft.folderNode,
    fileNode: draft.fileNode,
  };
  const preview = await registry.change({ ...request, spec: wanted, pendingSecret, dryRun: true }, by);

  const { spec, applied } = preview;
  const { change, version } = applied;
  // An app with only files has the same definition under a new key.
  if (change !== 'unchanged' || parts.encryption.isKeyOutOfReach(name)) planEncryption(draft, target, spec);
  checkMoveIn(draft, spec, existing?.value);
  if (options.skipPlacement !== true) await requireHostPaths(draft, spec);
  const isManaged = parts.permissions.isManagedBy(name, by) && !reachesBeyondItself(name, spec);
  const needsApproval = !isManaged && (applied.needsApproval || pendingSecret !== undefined);
  const source = target.kind === 'compose' ? target.source : undefined;
  const earlierSource = source && (await earlierSourceOf(draft));
  const planned = { spec, isUnchanged: change === 'unchanged', needsApproval, source, earlierSource };
  const effects = [
    ...draft.effects,
    ...preview.effects,
    ...(await changedValues(draft, spec)),
    ...(await dataEffects(draft, planned)),
    ...(await windowEffects(draft, planned)),
    ...(await effectsOf(draft, planned)),
  ];
  const hidden = hiddenInPlan(parts, name, by, [current, spec, unreadableOrigin]);
  const shown = unreadableOrigin === undefined ? spec : withReferences(spec, unreadableOrigin);
  const fields = fieldDiffs(current && nodes.withNames(current), nodes.withNames(spec), draft.partlyPrivate, hidden);
  const lines = [
    // A new generation restarts nothing while the app is stopped.
    ...describeFields(fields.filter(({ field }) => field !== 'generation' || spec.replicas > 0)),
    ...effects.filter(({ level }) => level === 'change').map(({ text }) => text),
  ];
  const able = preferredNodes(parts, name, withoutSecret(spec, pendingSecret));
  const on = able.find((node) => node === draft.folderNode) ?? able[0];
  const plan = {
    name,
    change,
    revision,
    version,
    spec: nodes.withNames(hidden === 'all' ? definitionFor(parts, name, by, shown) : spec),
    fields,
    effects,
    lines: lines.length > 0 ? lines : applied.diff,
    imports: draft.imports.map(({ volume, path }) => ({ volume, path, on })),
    downloads: await downloadsOf(draft, spec),
    needsApproval,
  };
  const commit: Planned['commit'] = async (id, awaitApproval) => {
    const overrides = undo === undefined ? overridesAfter(draft, target, spec) : undefined;
    const final = { ...request, spec, id, source: draft.source, overrides, succession: draft.succession };
    const store = async (wantedChange: Parameters<Registry['change']>[0]): Promise<Applied> => {
      const { platform } = parts;
      return (await despiteRestarts(platform, platform.signal, () => registry.change(wantedChange, by))).applied;
    };
    if (newSecret === undefined) return store(final);
    if (applied.needsApproval) {
      const secretWrites = (await parts.platform.use('secrets')).writesOf(newSecret);
      try {
        return await store({ ...final, pendingSecret, secretWrites });
      } catch (error) {
        if (!isFault(error, STORE_ERRORS.tooLarge)) throw error;
      }
    }
    await awaitApproval((await draft.acting.api.call('secrets.set', newSecret)).request);
    return store(final);
  };
  return { request: asked, plan, draft, preview: applied, commit };
}

export async function checkFiles(
  parts: Parts,
  input: Input,
  context: ApiContext,
): Promise<OutputOf<Api['services.check']>> {
  const { name, target } = await requestOf(input, context);
  await parts.encryption.borrow(name, context.principal);
  const draft = emptyDraft(parts, name, context);
  return (await import('./compose.ts')).checkSource(draft, await sourceOf(draft, target));
}

function emptyDraft(parts: Parts, name: string, { principal: by, signal }: Context): Draft {
  return {
    parts,
    name,
    by,
    signal,
    acting: parts.platform.as(by),
    current: undefined,
    effects: [],
    imports: [],
    steps: [],
    imageVolumes: new Map(),
  };
}

async function requestOf(
  { target, ...input }: Input | DeployRequest,
  { body = Readable.from([]) }: Context,
): Promise<DeployRequest> {
  if (target !== undefined) return { ...input, target };
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of body) {
    bytes += piece.length;
    if (bytes > APP_LIMITS.sourceBytesMax)
      throw new Fault(ERROR_CODE.invalidRequest, `the target is larger than ${formatBytes(APP_LIMITS.sourceBytesMax)}`);
    pieces.push(piece);
  }
  try {
    return { ...input, target: validate(deployTarget, JSON.parse(Buffer.concat(pieces).toString())) };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Fault(ERROR_CODE.invalidRequest, 'expected `target`, or a request body with it as JSON');
  }
}
