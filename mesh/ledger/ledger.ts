/**
 * The ledger: members, requests and approvers, as a fold over the log that is identical on every node. A change that needs approval takes effect only through a
 * certificate. Every node ignores the same change if a leader appends it directly.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { applyDecision, applyEntry, type EntryEffect, foundRegistry } from '#mesh/admission/apply-entry.ts';
import { decodeChange, type LedgerChange } from '#mesh/admission/entries.ts';
import type { Mesh } from '#mesh/admission/genesis.ts';
import { effectiveRole, type Registry, votersOf, withVoters } from '#mesh/admission/registry.ts';
import { applyApproval, type ApprovalEffect } from '#mesh/approvals/apply.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import type { Electorate } from '#mesh/approvals/electorate.ts';
import { changeOperators } from '#mesh/approvals/operators.ts';
import { approvalsFor } from '#mesh/approvals/quorum.ts';
import { type Approvals, NO_APPROVALS, type RequestState, withoutEffect } from '#mesh/approvals/state.ts';
import { decodeConfiguration } from '#mesh/consensus/config/configuration.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import { applySites } from '#mesh/federation/apply.ts';
import { readSiteOrder } from '#mesh/federation/site-order.ts';
import { NO_SITES, siteFault, type Sites, withoutSite, withSite } from '#mesh/federation/sites.ts';
import { type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import {
  decodeVersionEntry,
  entryVersion,
  unsupportedVersion,
  VERSION_ENTRY,
  versionRefusal,
} from './entry-versions.ts';
import { changeOf, governedAs } from './governed.ts';
import { repaired } from './repaired.ts';
import { isSpecialVote } from './vote-args.ts';
import { firstApprovers, followVoters, grantApprovers, silence, type Approvers } from './approvers.ts';

export interface Ledger {
  /** The mesh version: which entries and snapshot fields are in use. It never falls. */
  readonly version: number;
  /** Why this agent stopped applying entries and needs an upgrade; null normally. */
  readonly halted: string | null;
  readonly registry: Registry;
  readonly approvals: Approvals;
  readonly approvers: Approvers;
  /** Federated meshes and the messages in flight to and from them. */
  readonly sites: Sites;
  /** The encoded key-value store; present only on the way into and out of a snapshot. */
  readonly storeSnapshot?: Uint8Array;
}

export interface LedgerEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: string;
  readonly body: Uint8Array;
  /** When the entry was made, by the leader's wall clock. */
  readonly at: Millis;
}

/** The ledger after an entry, and what changed. */
export interface AppliedLedger {
  readonly ledger: Ledger;
  /** Changes to members and rules: the entry's own, then those of the command that it certifies. */
  readonly decided: readonly EntryEffect[];
  /** The changes to requests for high-risk commands that the entry caused. */
  readonly approvals: readonly ApprovalEffect[];
  /** Why an entry about other meshes, or a repair, changed nothing. */
  readonly refused?: string;
}

export function foundLedger(mesh: Mesh): Ledger {
  const { version } = mesh.genesis;
  return {
    version,
    halted: unsupportedVersion(version),
    registry: foundRegistry(mesh),
    approvals: NO_APPROVALS,
    approvers: firstApprovers(mesh.founders.map(({ aid }) => aidText(aid))),
    sites: NO_SITES,
  };
}

/** Returns the voters that may currently approve high-risk commands, with their keys. */
export function electorateOf({
  registry,
  approvers,
  version,
}: Pick<Ledger, 'registry' | 'approvers' | 'version'>): Electorate {
  const keyOf: Electorate['keyOf'] = (aid) => {
    const text = aidText(aid);
    return registry.members.get(text)?.suspended === null ? registry.voterLogs.get(text)?.signKey : undefined;
  };
  return {
    meshId: registry.mesh.id,
    version,
    voters: [...approvers.heard].flatMap((text) => {
      const member = registry.members.get(text);
      const log = registry.voterLogs.get(text);
      return member === undefined || log === undefined ? [] : [{ aid: member.aid, signKey: log.signKey, score: null }];
    }),
    memberCount: registry.members.size,
    keyOf,
    scoreMin: 0,
  };
}

/** Applies one committed entry to the ledger. Returns the new ledger and what changed. */
export function applyToLedger(crypto: CryptoPort, ledger: Ledger, entry: LedgerEntry): AppliedLedger {
  const gated = applyVersionRules(crypto, ledger, entry);
  if (gated !== undefined) return gated;
  if (entry.kind === ENTRY_KINDS.repair) {
    const after = repaired(crypto, ledger, entry);
    return {
      decided: [],
      approvals: [],
      ...(typeof after === 'string' ? { ledger, refused: after } : { ledger: { ...ledger, ...after } }),
    };
  }
  const sites = applySites(crypto, ledger.sites, electorateOf(ledger).voters, entry);
  const own = applyOwn(crypto, sites === null ? ledger : { ...ledger, sites: sites.sites }, entry);
  const applied = applyApproval(crypto, ledger.approvals, electorateOf(own.ledger), entry);
  let after: Ledger = { ...own.ledger, approvals: applied.approvals };
  const decided = [own.effect];
  const approvals = applied.effects.map((effect): ApprovalEffect => {
    if (effect.kind !== 'done' || operationOf(effect.state.order.operation)?.runs !== 'by-log') return effect;
    const carried = carryOut(crypto, after, effect.state, entry);
    after = carried.ledger;
    if (carried.effect !== null) decided.push(carried.effect);
    if (carried.effect?.kind !== 'void') return effect;
    after = { ...after, approvals: withoutEffect(after.approvals, effect.state) };
    return { kind: 'stopped', state: { ...effect.state, phase: 'stopped' } };
  });
  return { ledger: after, decided, approvals, ...(sites?.refused === undefined ? {} : { refused: sites.refused }) };
}

/** Applies a repeated proposal, which only advances the index and time. */
export function skipInLedger(crypto: CryptoPort, ledger: Ledger, entry: LedgerEntry): AppliedLedger {
  return applyToLedger(crypto, ledger, { ...entry, kind: ENTRY_KINDS.noop, body: new Uint8Array(0) });
}

/** Halts at an unreadable entry, skips one that is too new for the mesh, and raises the version. Undefined for all other entries. */
function applyVersionRules(crypto: CryptoPort, ledger: Ledger, entry: LedgerEntry): AppliedLedger | undefined {
  const halt = (halted: string): AppliedLedger => ({ ledger: { ...ledger, halted }, decided: [], approvals: [] });
  if (ledger.halted !== null) return halt(ledger.halted);
  const needed = entryVersion(entry.kind);
  if (needed === undefined)
    return halt(`log entry ${entry.index} has the kind "${entry.kind}", which this agent does not know`);
  const early = versionRefusal(ledger.version, needed, entry.kind);
  if (early !== undefined) return { ...skipInLedger(crypto, ledger, entry), refused: early.text };
  if (entry.kind !== VERSION_ENTRY) return undefined;
  const version = decodeVersionEntry(entry.body);
  if (version === undefined) return halt(`log entry ${entry.index} names a mesh version that this agent cannot read`);
  const unsupported = unsupportedVersion(version);
  return unsupported === null
    ? skipInLedger(crypto, { ...ledger, version: Math.max(ledger.version, version) }, entry)
    : halt(unsupported);
}

interface ApplyResult<Effect> {
  readonly ledger: Ledger;
  readonly effect: Effect;
}

/** Applies the entry's own change. It has no effect if it needs approval and there are several approvers. */
function applyOwn(crypto: CryptoPort, ledger: Ledger, entry: LedgerEntry): ApplyResult<EntryEffect> {
  const { registry, approvers } = ledger;
  const change = approvers.granted.size > 1 ? decodeChange(entry.kind, entry.body) : undefined;
  const refused = (kind: LedgerChange['kind'], why: string): ApplyResult<EntryEffect> => ({
    ledger: { ...ledger, registry: { ...registry, index: entry.index } },
    effect: { kind: 'void', change: kind, why },
  });
  // Use the approved voters, because a leader can change the Raft configuration alone (C-62).
  if (change?.kind === 'suspend' && approvers.granted.has(aidText(change.aid)))
    return refused(change.kind, 'a voter cannot be suspended');
  const operation = change === undefined || approvers.heard.size <= 1 ? null : governedAs(change);
  if (change !== undefined && operation !== null) {
    const voters = electorateOf(ledger).voters.length;
    const why = `it needs the approval of ${approvalsFor(undefined, voters) ?? 2} of ${voters} voters (${operation}), and has none`;
    return refused(change.kind, why);
  }
  const applied = applyEntry(crypto, registry, entry);
  const config = entry.kind === ENTRY_KINDS.config ? decodeConfiguration(entry.body) : undefined;
  if (config === undefined)
    return {
      ledger: withoutRemoved({ ...ledger, registry: applied.registry }, applied.effect),
      effect: applied.effect,
    };
  const promoted = config.learners.flatMap(({ id, promote }) => (promote ? [id] : []));
  const named = { voters: config.voters, promoted };
  return {
    ledger: {
      ...ledger,
      registry: withVoters(applied.registry, config.voters, entry.at),
      approvers: followVoters(approvers, named),
    },
    effect: applied.effect,
  };
}

/** Applies a certified command that takes effect in the ledger. */
function carryOut(
  crypto: CryptoPort,
  ledger: Ledger,
  { order }: RequestState,
  entry: LedgerEntry,
): ApplyResult<EntryEffect | null> {
  const names = order.targets.map(aidText);
  if (order.operation === 'voter-add') {
    // A target may have been quarantined while the request was pending (C-62).
    const held = names
      .flatMap((text) => ledger.registry.members.get(text) ?? [])
      .find((member) => effectiveRole(member) === 'quarantine');
    if (held !== undefined)
      return {
        ledger,
        effect: { kind: 'void', change: 'setting', why: `${held.name} is in quarantine and cannot become a voter` },
      };
    const voters: readonly AidText[] = votersOf(ledger.registry).map(({ text }) => text);
    return {
      ledger: { ...ledger, approvers: grantApprovers(ledger.approvers, names, voters, isSpecialVote(order.args)) },
      effect: null,
    };
  }
  if (order.operation === 'voter-remove') {
    const approvers = silence(ledger.approvers, names, isSpecialVote(order.args));
    // The last voters may resign at the same time.
    if (approvers.heard.size === 0 && ledger.version >= 2)
      return { ledger, effect: { kind: 'void', change: 'setting', why: 'the last voter cannot be removed' } };
    return { ledger: { ...ledger, approvers }, effect: null };
  }
  if (order.operation.startsWith('operator-')) {
    const operators = changeOperators(ledger.approvals.operators, order);
    if (typeof operators === 'string') return { ledger, effect: { kind: 'void', change: 'setting', why: operators } };
    return { ledger: { ...ledger, approvals: { ...ledger.approvals, operators } }, effect: null };
  }
  if (['quorum-set', 'store-write'].includes(order.operation)) return { ledger, effect: null };
  if (order.operation === 'federation-create' || order.operation === 'federation-delete')
    return federate(ledger, order, entry);
  const change = changeOf(order);
  if (change === undefined)
    return {
      ledger,
      effect: {
        kind: 'void',
        change: 'setting',
        why: `${order.operation} names nothing that this version could change`,
      },
    };
  const { registry, effect } = applyDecision(crypto, ledger.registry, change, entry);
  return { ledger: withoutRemoved({ ...ledger, registry }, effect), effect };
}

function federate(
  ledger: Ledger,
  { operation, args }: RequestState['order'],
  { index, at }: LedgerEntry,
): ApplyResult<EntryEffect | null> {
  const site = readSiteOrder(args);
  const refused = (why: string): ApplyResult<EntryEffect> => ({
    ledger,
    effect: { kind: 'void', change: 'setting', why },
  });
  if (site === undefined) return refused('it names no mesh that this version understands');
  if (operation === 'federation-delete')
    return { ledger: { ...ledger, sites: withoutSite(ledger.sites, site.aid) }, effect: null };
  const fault = siteFault(ledger.sites, site);
  return fault === undefined
    ? { ledger: { ...ledger, sites: withSite(ledger.sites, site, index, at) }, effect: null }
    : refused(fault);
}

function withoutRemoved(ledger: Ledger, effect: EntryEffect): Ledger {
  if (effect.kind !== 'removed' && effect.kind !== 'barred') return ledger;
  return { ...ledger, approvers: silence(ledger.approvers, [aidText(effect.removed.aid)]) };
}
