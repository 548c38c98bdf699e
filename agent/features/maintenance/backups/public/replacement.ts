/**
 * The operation that gives a machine with a new system the place of its former identity: what the owner signs, and what
 * that allows. Pure.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { onlyRestoresSettings } from '#agent/features/cluster/config/public/restoration.ts';
import { identity, permitsRemoval, type Removal } from '#agent/features/cluster/members/public/removal.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import {
  appLock,
  type Call,
  nodeLock,
  type OperationKind,
  type RequestedWrites,
} from '#agent/platform/contract/operation.ts';
import { onlyAdoptsFromNode } from '#agent/platform/definitions/adoption.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { onlyMovesSchedule, onlyRemovesSet, scheduleInput } from './replacement-writes.ts';
import { type RestoreRequest, restoreRequest, subjectOf } from './restore.ts';
import { permitsRestore } from './restore-kind.ts';
import { coversRequest, signedWrite } from './signed-writes.ts';

const text = z.string().max(4_096);

/** The former node, with the `aid` and `fingerprint` of the new system. */
const board = z.object({
  aid: identity,
  fingerprint: text,
  formerAid: identity,
  name: text,
  wasVoter: z.boolean(),
  dataDisk: text.optional(),
  settings: z.record(z.string(), z.unknown()),
});
export type Board = z.output<typeof board>;

/**
 * An app that the replacement restores. `digest` is the digest of its definition, with the new identity in place of the
 * former.
 */
const plannedApp = z.object({ name: text, digest: text });
export type PlannedApp = z.output<typeof plannedApp>;

const plannedAdoption = z.object({ what: text, digest: text });
export type PlannedAdoption = z.output<typeof plannedAdoption>;

const input = z.object({
  board,
  apps: z.array(plannedApp),
  /** What the owner takes over from the former identity. */
  adoptions: z.array(plannedAdoption).optional(),
  /**
   * The former node's volume sets of global apps. A set with a substitute is removed once its data is in the
   * substitute.
   */
  sets: z.array(z.object({ name: text, hasSubstitute: z.boolean() })),
  names: z.array(z.object({ name: text, port: z.int(), on: z.array(identity), allow: z.array(text) })),
  schedules: z.array(scheduleInput),
  /** The backups from which the operation may restore. */
  sources: z.array(text),
  /** The apps and sets of volumes that may need a restore from a backup. */
  restorable: z.array(text),
  /**
   * The writes that the owner approves in advance: the confirmation of the machine, the apps' definitions and their
   * lost secrets.
   */
  writes: z.array(signedWrite),
  /** Who made the change, for the history of the settings. */
  by: text,
  reason: text.optional(),
});
export type Replacement = z.output<typeof input>;

/** One restore from a backup to the new node. */
const restorePart = z.object({
  from: text,
  on: identity,
  app: text.optional(),
  secret: text.optional(),
  volume: text.optional(),
});
export type RestorePart = z.output<typeof restorePart>;

/** The data that the replacement operation sends in its events. */
export const replacementNews = z.object({
  delivery: z.record(z.string(), z.unknown()).optional(),
  /** The restores that no node could plan. */
  unread: z.array(restorePart).optional(),
  failures: z.array(z.object({ code: z.string(), text: z.string() })).optional(),
});
export type ReplacementNews = z.output<typeof replacementNews>;

/** The error code with which a replacement stops if it has tried every part, and some have failed. */
export const PARTLY_RESTORED = ERROR_CODE.nodePartlyRestored;

export const digestOf = (value: unknown): string => hash('sha256', canonicalJson(value), 'base64url').slice(0, 22);

export const adoptionDigest = ({ method, input: { name, path, spec } }: Call): string =>
  digestOf([method, name ?? path ?? null, spec ?? null]);

export function removalOf({ aid, formerAid, name }: Board): Removal {
  return { node: formerAid, name: `the former ${name}`, close: { replacedBy: aid } };
}

export const replacement: OperationKind<Replacement> = {
  name: 'backups.replace-node',
  input,
  needsAdmin: false,
  settleMs: SETTLE_MS,
  title: (signed) => `restoring the place of ${signed.board.name}`,
  locks: (signed) => [
    nodeLock(signed.board.aid),
    nodeLock(signed.board.formerAid),
    ...[...signed.apps, ...signed.sets].map(({ name }) => appLock(name.replace(/@.*/, ''))),
  ],
  avoids: (signed) => signed.board.aid,
  permits: (signed, call) =>
    permitsRemoval(removalOf(signed.board), call) ||
    permits(signed, call) ||
    followsRestore(signed, call) ||
    adopts(signed, call),
  approves,
};

function permits(signed: Replacement, { method, input: given }: Call): boolean {
  const { aid, fingerprint, wasVoter } = signed.board;
  const isApp = (name: unknown): boolean => signed.apps.some((app) => app.name === name);
  const isSet = (name: unknown): boolean => signed.sets.some((set) => set.name === name);
  const isOneOf = (planned: readonly object[], fields: readonly string[]): boolean =>
    planned.some((each) => digestOf(each) === digestOf(Object.fromEntries(fields.map((key) => [key, given[key]]))));
  switch (method) {
    case 'backups.locate':
    case 'backups.read-here':
    case 'services.missing-paths':
    case 'services.missing-here':
    case 'services.lend-keys':
      return true;
    case 'services.confirm-node':
      return given['node'] === fingerprint;
    case 'add-voter':
      return wasVoter && given['node'] === aid;
    // These three methods only create approval requests, which `approves` decides.
    case 'config.change':
      return given['restore'] === aid;
    case 'backups.schedule':
      return given['node'] === aid;
    case 'volumes.remove':
      return isSet(given['volume']);
    case 'approvals.request':
      return preparesBoard(aid, given);
    case 'services.apply':
      return signed.apps.some(({ name, digest }) => name === given['name'] && digest === digestOf(given['spec']));
    case 'volumes.move':
      return isApp(given['volume']);
    case 'volumes.hand-over':
      return isApp(given['service']) && given['to'] === aid;
    case 'volumes.take-over':
      return isApp(given['service']) && given['isHolderOff'] !== true;
    case 'volumes.recover':
    case 'volumes.recover-here':
      return (
        (given['on'] ?? aid) === aid &&
        (given['service'] === undefined || [isApp, isSet].some((is) => is(given['service'])))
      );
    case 'ingress.add':
      return isOneOf(signed.names, ['name', 'port', 'on', 'allow']);
    case 'backups.plan-restore':
    case 'backups.plan-here':
      return restoresPart(signed, given['request']);
    // These methods name a plan, which only an admin or the cases above can have made.
    case 'backups.start-restore':
    case 'backups.start-here':
    case 'backups.follow-restore':
    case 'backups.follow-here':
    case 'backups.cancel-restore':
      return true;
    default:
      return false;
  }
}

function adopts({ adoptions = [] }: Replacement, call: Call): boolean {
  return adoptions.some(({ digest }) => digest === adoptionDigest(call));
}

export function restoresPart(
  { board: { aid }, sources, restorable }: Omit<Replacement, 'by'>,
  given: unknown,
): boolean {
  const request = restoreRequest.safeParse(given).data;
  if (request === undefined || [request.as, request.asOf, request.generation].some((field) => field !== undefined))
    return false;
  return request.on === aid && sources.includes(request.from) && restorable.includes(subjectOf(request) ?? '');
}

/** Whether the call belongs to a restore that a step of the replacement has started. */
function followsRestore({ sources: [from], restorable }: Replacement, call: Call): boolean {
  const restoreOf = (app: string): RestoreRequest => restoreRequest.parse({ from, app });
  return (
    from !== undefined &&
    restorable.some((app) => permitsRestore({ request: restoreOf(app), operators: [], writes: [] }, call))
  );
}

const preparation = z.discriminatedUnion('name', [
  z.object({ name: z.literal('services.prepare-node'), input: z.object({ node: z.string() }) }),
  z.object({
    name: z.enum(['disks.use', 'disks.mount']),
    // Any other field could erase the disk.
    input: z.strictObject({ disk: z.string(), replace: z.literal(false) }),
    nodes: z.tuple([z.string()]),
  }),
]);

function preparesBoard(aid: string, given: Call['input']): boolean {
  const { data } = preparation.safeParse(given);
  return data !== undefined && (data.name === 'services.prepare-node' ? data.input.node : data.nodes[0]) === aid;
}

function approves(signed: Replacement, request: RequestedWrites): boolean {
  const { formerAid } = signed.board;
  return (
    coversRequest(signed.writes, request) ||
    ((signed.adoptions ?? []).length > 0 && onlyAdoptsFromNode(formerAid, request)) ||
    onlyRestoresSettings(signed.board, request) ||
    signed.schedules.some((settings) => onlyMovesSchedule(settings, signed.board, request)) ||
    signed.sets.some(({ name, hasSubstitute }) => hasSubstitute && onlyRemovesSet(name, formerAid, request))
  );
}
