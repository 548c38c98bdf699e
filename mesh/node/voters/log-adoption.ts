/** Replaces this node's log with another member's, on the owner's command (C-56) or when joining a repaired mesh (C-58). */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual, hex, utf8 } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { recordClaimed } from '#mesh/admission/membership-record.ts';
import { registryDifference } from '#mesh/admission/registry-difference.ts';
import { openRepair } from '#mesh/admission/repair-record.ts';
import type { Fetched } from '#mesh/consensus/node/log-peer.ts';
import { REPAIR_LIMITS as LIMITS } from '#mesh/consensus/repair/limits.ts';
import { LogCopy } from '#mesh/consensus/repair/log-copy.ts';
import type { Standing } from '#mesh/consensus/repair/standing.ts';
import { encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { RepairFence } from '#mesh/node/log/repair-fence.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { FollowPlan } from '#mesh/node/state/repair-views.ts';

interface Adoption {
  readonly from: AidText;
  readonly standing: Standing;
  readonly mesh: MeshState;
  readonly copy: LogCopy;
  /** The `follow` command that awaits the result, or null when a joining node adopts the log automatically. */
  readonly command: { readonly id: number; readonly plan: string | null } | null;
  tries: number;
  until: Millis;
}

interface Dependencies {
  readonly replica: LogReplica;
  readonly fence: RepairFence;
  readonly proposals: Proposals;
  readonly conflicts: IdentityConflicts;
}

/** Whether a new adoption can reuse the earlier copy, because the same member still has the same history. */
function continues({ from, standing, mesh }: Pick<Adoption, 'from' | 'standing' | 'mesh'>, earlier: Adoption): boolean {
  const repairOf = ({ repair }: Standing): string => (repair === null ? '' : hex(repair.digest));
  const isSameHistory = repairOf(standing) === repairOf(earlier.standing) && standing.commit >= earlier.standing.commit;
  return from === earlier.from && mesh === earlier.mesh && isSameHistory;
}

export class LogAdoption {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #copying: Adoption | null = null;
  /**
   * The log copy fetched for the last plan, kept for reuse until its `until` time. A member refuses to send its whole
   * log more than twice a minute.
   */
  #planned: Adoption | null = null;
  /**
   * The members whose repair has been reported as an event. Each is reported once, so that a member cannot flood the
   * events.
   */
  readonly #reported = new Set<AidText>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.fence.diverged.on((peer, standing, mesh) => this.#onOtherRepair(peer, standing, mesh));
  }

  follow(id: number, who: string, plan: string | null, mesh: MeshState): void {
    const peer = this.#node.findPeer(who);
    if (mesh.find(who)?.text === this.#node.self.text)
      return this.#node.refuse(
        id,
        ERROR_CODE.unknownMember,
        'that is this node; run the command on the nodes that should follow it',
      );
    if (peer === undefined)
      return this.#node.refuse(id, ERROR_CODE.unknownMember, `no other member is called "${who}"`);
    const from = peer.text;
    const name = this.#node.nameOf(from);
    const refuse = (why: string): void => this.#node.refuse(id, ERROR_CODE.cannotAdoptLog, why);
    this.#deps.fence.survey([from], (answers) => {
      const standing = answers.get(from);
      if (standing === undefined) return this.#node.refuse(id, ERROR_CODE.noLinkToPeer, `${name} does not answer`);
      if (this.#deps.conflicts.isDisputed(from)) return refuse(`${name} is on two machines`);
      const isPastChange = mesh.log.peersPastChange(this.#node.now).includes(from);
      if (!this.#deps.fence.isApart(from) && !mesh.log.covered.has(from) && !isPastChange)
        return refuse(`${name} has the same log as this node: there is nothing to follow`);
      if (this.#copying !== null) return refuse(`the log of ${this.#node.nameOf(this.#copying.from)} is being fetched`);
      this.#begin({ from, standing, mesh, command: { id, plan } });
    });
  }

  /** Handles a member that follows a different repair. */
  #onOtherRepair(from: AidText, standing: Standing, mesh: MeshState): void {
    const { repair } = standing;
    if (repair === null || mesh.log.repairs.some(({ digest }) => bytesEqual(digest, repair.digest))) return;
    const host = this.#hostOf(mesh);
    if (host === from && this.#copying === null) this.#begin({ from, standing, mesh, command: null });
    if (host !== undefined || this.#reported.has(from)) return;
    this.#reported.add(from);
    const text = `${this.#node.nameOf(from)} reports that the quorum was repaired at ${this.#node.nameOf(aidText(repair.heir))}; this node changes nothing until the owner confirms: see \`robonet status\``;
    this.#node.event('REPAIR_OFFERED', 'warning', text, from, null);
  }

  /** Returns the voter that admitted this node, or undefined once the local log has that admission. */
  #hostOf({ ownRecord, registry }: MeshState): AidText | undefined {
    const { text } = this.#node.self;
    const record =
      ownRecord === null || registry.members.has(text) || registry.removed.has(text)
        ? undefined
        : recordClaimed(ownRecord);
    return record === undefined ? undefined : aidText(record.voter);
  }

  #begin(what: Pick<Adoption, 'from' | 'standing' | 'mesh' | 'command'>): void {
    const { commit } = what.standing;
    const earlier = this.#planned !== null && continues(what, this.#planned) ? this.#planned.copy : undefined;
    const copy = earlier ?? new LogCopy(this.#deps.replica.rulesOf(what.mesh.mesh), commit);
    this.#planned = null;
    this.#copying = { ...what, copy, tries: 0, until: NEVER };
    if (earlier?.extendTo(commit) === true) this.#finish(this.#copying);
    else this.#ask(this.#copying, 1);
  }

  #ask(copying: Adoption, tries: number): void {
    copying.tries = tries;
    copying.until =
      this.#node.now.mono + LIMITS.answerElections * this.#deps.replica.rulesOf(copying.mesh.mesh).timing.electionMsMax;
    this.#deps.replica.send(copying.from, encodeLogMessage(copying.copy.wants));
  }

  /** Adds a fetched part to the log that is being copied. Returns false if no log is being copied from `from`. */
  onPart(from: AidText, part: Fetched): boolean {
    const copying = this.#copying;
    if (copying?.from !== from) return false;
    const copied = copying.copy.take(part);
    if (copied === 'more') this.#ask(copying, 1);
    else if (copied === 'whole') this.#finish(copying);
    else if (copied !== 'stale') this.#fail(copying, copied.why);
    return true;
  }

  get wakeAt(): Millis {
    return (this.#copying ?? this.#planned)?.until ?? NEVER;
  }

  tick(): void {
    if (this.#planned !== null && this.#node.now.mono >= this.#planned.until) this.#planned = null;
    const copying = this.#copying;
    if (copying === null || this.#node.now.mono < copying.until) return;
    if (copying.tries < LIMITS.fetchTriesMax) this.#ask(copying, copying.tries + 1);
    else this.#fail(copying, 'it stopped sending; try again in a minute');
  }

  #fail({ from, command }: Adoption, why: string): void {
    this.#copying = null;
    const text = `the log of ${this.#node.nameOf(from)} was not adopted: ${why}`;
    if (command !== null) this.#node.refuse(command.id, ERROR_CODE.cannotAdoptLog, text);
    else this.#node.incident('CONSENSUS_REFUSED', 'warning', text, from, from);
  }

  #finish(copying: Adoption): void {
    const { from, mesh, copy, command } = copying;
    const { fx } = this.#node;
    const next = this.#deps.replica.preview(mesh, copy);
    const fault = this.#faultOf(copying, next);
    if (fault !== undefined) return this.#fail(copying, fault);
    this.#copying = null;
    if (command === null) return this.#deps.replica.exchange(mesh, copy);
    const { id } = command;
    const plan = this.#plan(copying, next);
    if (command.plan !== plan.id) this.#planned = { ...copying, until: this.#node.now.mono + LIMITS.plannedMs };
    if (command.plan === null) return fx.reply({ id, kind: 'done', value: plan });
    if (command.plan !== plan.id)
      return this.#node.refuse(id, ERROR_CODE.recoveryPlanChanged, `the plan is now ${plan.id}, not ${command.plan}`);
    this.#deps.replica.exchange(mesh, copy);
    this.#reported.clear();
    const text = `at the owner's request this node follows the log of ${plan.from}: ${[`voters are ${plan.voters.join(', ')}`, ...plan.differences].join('; ')}`;
    this.#node.event('LEDGER_FOLLOWED', 'warning', text, from, null, { repair: plan.repair?.id ?? null });
    fx.reply({ id, kind: 'done', value: { ...plan, done: true } });
  }

  #faultOf({ from, standing: { repair }, mesh, command }: Adoption, next: MeshState): string | undefined {
    if (mesh !== this.#node.mesh || (command === null && this.#hostOf(mesh) !== from))
      return "this node's log has changed meanwhile";
    const newest = next.log.repairs.at(-1);
    const isAsSaid =
      repair === null
        ? newest === undefined
        : newest !== undefined &&
          bytesEqual(newest.digest, repair.digest) &&
          bytesEqual(newest.entry.voter, repair.heir);
    if (!isAsSaid) return 'its latest repair is not the one that it announced';
    if (!next.log.config.voters.every((voter) => next.isVoter(voter))) return 'it lists a voter that may not vote';
    return next.registry.members.has(this.#node.self.text)
      ? undefined
      : 'this node is not a member in that log; run `robonet leave` and join again';
  }

  #plan({ from, mesh }: Adoption, next: MeshState): FollowPlan {
    const { crypto, now } = this.#node;
    // Prefer the locally known names, because the other log could assign any.
    const name = (text: AidText): string =>
      mesh.member(text)?.name ?? `${next.member(text)?.name ?? text} (not known here)`;
    const newest = next.log.repairs.at(-1);
    return {
      id: hex(crypto.sha256(utf8(from), newest?.digest ?? mesh.id).subarray(0, 4)),
      from: name(from),
      repair:
        newest === undefined
          ? null
          : {
              id: hex(newest.digest.subarray(0, 16)),
              heir: name(aidText(newest.entry.voter)),
              at: newest.entry.at,
              reason: openRepair(crypto, newest.entry.body)?.reason ?? '',
            },
      voters: next.log.config.voters.map(name),
      entries: next.log.commitIndex,
      differences: registryDifference(mesh.registry, next.registry, now.wall),
      hasQuorum: this.#deps.proposals.hasQuorum(mesh),
      done: false,
    };
  }
}
