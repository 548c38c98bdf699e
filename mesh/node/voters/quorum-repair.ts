/** Recovers from a lost quorum by making this node the only voter, on its owner's command (C-53, C-54). */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual, hex, utf8 } from '#core/bytes/bytes.ts';
import { encodeRepair } from '#mesh/admission/repair-record.ts';
import { type Configuration, quorumOf } from '#mesh/consensus/config/configuration.ts';
import { sealEntry } from '#mesh/consensus/entry-codec.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import type { LogEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import { REPAIR_LIMITS as LIMITS } from '#mesh/consensus/repair/limits.ts';
import type { Standing } from '#mesh/consensus/repair/standing.ts';
import { endOf } from '#mesh/consensus/repair/whole-log.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { orderWords } from '#mesh/ledger/command-view.ts';
import { applyToLedger, type Ledger } from '#mesh/ledger/ledger.ts';
import type { ConvictionBans } from '#mesh/node/approvals/conviction-bans.ts';
import type { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { RepairFence } from '#mesh/node/log/repair-fence.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { RepairAdvice, RepairPlan } from '#mesh/node/state/repair-views.ts';
import { readableState } from '#mesh/approvals/private-text.ts';

type Answers = ReadonlyMap<AidText, Standing>;

const STALLED =
  'enough voters are reachable, but they have long failed to elect a leader: too few are eligible, or they disagree on the voter list';

interface Dependencies {
  readonly presence: Presence;
  readonly replica: LogReplica;
  readonly fence: RepairFence;
  readonly proposals: Proposals;
  readonly rotations: KeyRotations;
  readonly bans: ConvictionBans;
}

export class QuorumRepair {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  repair(id: number, reason: string, confirmed: string | null): void {
    const node = this.#node;
    this.#deps.fence.survey([...node.peers.keys()], (answers) => {
      const { mesh } = node;
      if (mesh === null) return node.refuse(id, ERROR_CODE.notInMesh, 'this node belongs to no mesh');
      const lost = mesh.log.appended.voters.filter((voter) => this.#isLost(voter, answers));
      const alive = this.#whyNotLost(mesh, lost, answers);
      if (alive !== undefined) return node.refuse(id, ERROR_CODE.meshStillHasQuorum, alive);
      // Keep uncommitted entries on disk, because the lost voters may have committed them.
      const { stored } = mesh.log;
      const { ledger } = this.#deps.replica.preview(mesh, stored);
      const entry = this.#entry(mesh, lost, reason);
      const unfit =
        (mesh.isRemote(node.self.text) ? 'a remote device cannot become the voter' : undefined) ??
        node.health.refused ??
        node.health.contested ??
        this.#deps.rotations.superseded ??
        this.#entryFault(ledger, entry);
      if (unfit !== undefined) return node.refuse(id, ERROR_CODE.cannotBecomeOnlyVoter, unfit);
      const plan = this.#plan(mesh, ledger, lost, answers);
      if (confirmed === null) return node.fx.reply({ id, kind: 'done', value: plan });
      if (confirmed !== plan.id)
        return node.refuse(id, ERROR_CODE.recoveryPlanChanged, `the plan is now ${plan.id}, not ${confirmed}`);
      const sealed = sealEntry(node.crypto, node.self.signKey, entry);
      const repair = hex(sealed.digest.subarray(0, 16));
      this.#deps.replica.exchange(mesh, { ...stored, entries: [...stored.entries, sealed] });
      const text = `at the owner's request this node is the only voter from entry ${entry.index} on (${plan.why}); repair ${repair.slice(0, 8)}`;
      node.event('QUORUM_REPAIRED', 'critical', text, node.self.text, null, { repair, entry: entry.index });
      this.#deps.rotations.sealKnown();
      this.#deps.bans.banConvicted();
      node.fx.reply({ id, kind: 'done', value: { ...plan, repair } });
    });
  }

  /** Whether a voter is lost: neither this node nor a responding member reaches it, or it cannot count towards a quorum. */
  #isLost(voter: AidText, answers: Answers): boolean {
    const { self, peers } = this.#node;
    if (voter === self.text) return false;
    if (this.#deps.fence.isApart(voter) || peers.get(voter)?.trust.standing === 'convicted') return true;
    return !answers.has(voter) && !['up', 'suspect'].includes(this.#deps.presence.livenessOf(voter));
  }

  /** Returns why the quorum is not considered lost, or undefined if it is lost. */
  #whyNotLost(mesh: MeshState, lost: readonly AidText[], answers: Answers): string | undefined {
    const { now, startedAt } = this.#node;
    const { appended, commitIndex } = mesh.log;
    const reached = appended.voters.length - lost.length;
    if (reached >= quorumOf(appended) && !this.#isStalled(mesh))
      return `${reached} of ${appended.voters.length} voters can be reached, and ${quorumOf(appended)} are enough`;
    const [led] =
      [...answers].find(
        ([peer, { isLed, commit }]) => isLed && commit >= commitIndex && !this.#isLost(peer, answers),
      ) ?? [];
    if (led !== undefined)
      return `${this.#node.nameOf(led)} reports a leader: the mesh has quorum, but this node cannot reach it`;
    const isFresh =
      now.mono - startedAt < LIMITS.startElections * this.#deps.replica.rulesOf(mesh.mesh).timing.electionMsMax;
    return isFresh ? 'this node has just started, and is still looking for the voters' : undefined;
  }

  #isStalled({ log }: MeshState): boolean {
    return (log.leaderlessFor(this.#node.now) ?? 0) >= LIMITS.stalledElections;
  }

  #entry(mesh: MeshState, lost: readonly AidText[], reason: string): LogEntry {
    const { now, self } = this.#node;
    const { stored, appended } = mesh.log;
    const end = endOf(stored);
    const aids = (texts: readonly AidText[]): readonly Aid[] => texts.flatMap((text) => mesh.member(text)?.aid ?? []);
    return {
      index: end.index + 1,
      term: Math.max(end.term, stored.hard?.term ?? 0) + LIMITS.termsSkipped,
      previous: end.digest,
      kind: ENTRY_KINDS.repair,
      body: encodeRepair({
        heir: self.established,
        membership: mesh.member(self.text)?.record ?? new Uint8Array(0),
        voters: aids(appended.voters),
        lost: aids(lost),
        reason,
      }),
      key: this.#deps.proposals.nextKey(),
      at: Math.floor(now.wall),
      voter: self.aid,
    };
  }

  #entryFault(ledger: Ledger, entry: LogEntry): string | undefined {
    if (entry.index === 1) return 'this node has no copy of the mesh log';
    if (entry.body.length > LOG_LIMITS.bodyBytesMax)
      return 'this node has rotated its key too often to fit into a log entry';
    return applyToLedger(this.#node.crypto, ledger, entry).refused;
  }

  #plan(mesh: MeshState, ledger: Ledger, lost: readonly AidText[], answers: Answers): RepairPlan {
    const { crypto, self } = this.#node;
    const { appended, stored, commitIndex } = mesh.log;
    const name = (text: AidText): string => this.#node.nameOf(text);
    const own = endOf(stored);
    const reached = appended.voters.length - lost.length;
    const survivors = [[self.text, { end: own }] as const, ...answers].map(([text, { end }]) => ({
      name: name(text),
      voter: appended.voters.includes(text),
      entries: end.index,
      term: end.term,
    }));
    return {
      id: hex(crypto.sha256(self.aid, own.digest, utf8(lost.join())).subarray(0, 4)),
      why:
        reached < quorumOf(appended)
          ? `${reached} of ${appended.voters.length} voters can be reached, need ${quorumOf(appended)}`
          : STALLED,
      heir: name(self.text),
      lost: lost.map(name),
      survivors: survivors.toSorted((a, b) => b.term - a.term || b.entries - a.entries),
      silent: [...ledger.registry.members.keys()]
        .filter((text) => text !== self.text && !answers.has(text) && !lost.includes(text))
        .map(name),
      entries: own.index,
      undecided: own.index - commitIndex,
      stopped: [...ledger.approvals.requests.values()]
        .filter(({ phase }) => phase === 'open' || phase === 'certified')
        .map((state) => orderWords(ledger, readableState(this.#node, state).order)),
      repair: null,
    };
  }

  advice(mesh: MeshState): readonly RepairAdvice[] {
    const { self } = this.#node;
    const name = (text: AidText): string => this.#node.nameOf(text);
    const offers = new Map<string, { readonly heir: string; readonly nodes: readonly string[] }>();
    const behind: string[] = [];
    for (const { peer, repair } of this.#deps.fence.apart()) {
      if (mesh.registry.removed.has(peer)) continue;
      if (repair === null || mesh.log.repairs.some(({ digest }) => bytesEqual(digest, repair.digest)))
        behind.push(name(peer));
      else
        offers.set(hex(repair.digest), {
          heir: name(aidText(repair.heir)),
          nodes: [...(offers.get(hex(repair.digest))?.nodes ?? []), name(peer)],
        });
    }
    const advice = [...offers].map(([digest, { heir, nodes }]) => offered(digest.slice(0, 8), heir, nodes));
    if (behind.length > 0) advice.push(unfollowed(name(self.text), behind));
    if (mesh.log.covered.size > 0) advice.push(forked(name(self.text), [...mesh.log.covered].map(name)));
    const pastChange = mesh.log.peersPastChange(this.#node.now).map(name);
    if (pastChange.length > 0) return [...advice, missedChange(pastChange)];
    return [...advice, ...(this.#isStalled(mesh) ? this.#whyStalled(mesh) : [])];
  }

  /**
   * Returns advice on why no leader is elected. Covers only the causes that the quorum margin, which counts committed
   * voters, does not show.
   */
  #whyStalled({ log: { appended, config } }: MeshState): readonly RepairAdvice[] {
    const lostOf = ({ voters }: Configuration): readonly AidText[] =>
      voters.filter((voter) => this.#isLost(voter, new Map()));
    const hasQuorum = (by: Configuration): boolean => by.voters.length - lostOf(by).length >= quorumOf(by);
    if (hasQuorum(appended))
      return [
        {
          kind: 'stalled',
          nodes: [],
          text: STALLED,
          next: 'Fix the other voter problems listed here. If that does not help, run `robonet voters repair`.',
        },
      ];
    if (!hasQuorum(config)) return [];
    const nodes = lostOf(appended).map((voter) => this.#node.nameOf(voter));
    const text = `${nodes.join(', ')} went offline during a voter change; the mesh is read-only until that change commits`;
    return [
      {
        kind: 'stalled',
        nodes,
        text,
        next: 'Bring a voter back online. If they are lost permanently, run `robonet voters repair`.',
      },
    ];
  }
}

function offered(repair: string, heir: string, nodes: readonly string[]): RepairAdvice {
  return {
    kind: 'offered',
    nodes: nodes.toSorted((a, b) => Number(b === heir) - Number(a === heir)),
    text: `according to ${nodes.join(', ')}, the quorum was repaired at ${heir} (${repair}); this node still follows the previous voters, whose changes do not apply there`,
    next: `If you ran the repair: \`robonet voters follow ${nodes.includes(heir) ? heir : (nodes[0] ?? heir)}\`. If not, the reporting node is compromised: ban it with \`robonet node bar\`.`,
  };
}

function missedChange(nodes: readonly string[]): RepairAdvice {
  return {
    kind: 'behind',
    nodes,
    text: `according to ${nodes.join(', ')}, the voters have changed, but too few of the former voters are online to confirm it; it receives no changes, and its view of the mesh is out of date`,
    next: `Bring the former voters online. If you removed them: \`robonet voters follow ${nodes[0] ?? ''}\`.`,
  };
}

function unfollowed(self: string, nodes: readonly string[]): RepairAdvice {
  return {
    kind: 'unfollowed',
    nodes,
    text: `the quorum repair has not been adopted on ${nodes.join(', ')}, so changes do not arrive there`,
    next: `On each of them: \`robonet voters follow ${self}\`.`,
  };
}

function forked(self: string, nodes: readonly string[]): RepairAdvice {
  return {
    kind: 'forked',
    nodes,
    text: `the mesh history on ${nodes.join(', ')} diverged from this node's, before the oldest entry that either still has`,
    next: `To keep this node's history, run there: \`robonet voters follow ${self}\`. Otherwise run here: \`robonet voters follow ${nodes[0] ?? ''}\`.`,
  };
}
