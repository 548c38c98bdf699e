/**
 * The owner of the machines, once the weather is over: looks at what they show, and gives the command that they name, one
 * after the other, until all is as it was meant to be. Which of several machines with one identity is to stay is the one
 * thing that only the owner knows; everything else comes from the screen.
 */
import type { Millis } from '#core/time/time.ts';
import { bootName } from '#mesh/hcth/conflict-notice.ts';
import type { Command } from '#mesh/node/state/step.ts';
import type { ConflictView, NodeView, StatusView } from '#mesh/node/state/views.ts';
import type { Lineage, Machine } from './machine.ts';
import { Mender } from './mender.ts';
import type { World } from './world.ts';

/** The same command is not given twice within so long. */
const PATIENCE_MS: Millis = 14_000;

export class Owner {
  readonly story: string[];
  /** Commands given, by kind. */
  readonly counts: Partial<Record<Command['kind'] | 'rotate', number>> = {};
  readonly mender: Mender;
  readonly #world: World;
  readonly #tag: string;
  /** The identity that the founder had: the only voter. */
  readonly #founded: Lineage | undefined;
  /** Looks at somebody's doubt that the voter does not share, before it is taken for two memories of one run. */
  #patience = 40;
  readonly #said = new Map<string, Millis>();

  constructor(world: World, tag: string, story: string[]) {
    this.#world = world;
    this.#tag = tag;
    this.mender = new Mender(world, (kind, text) => this.#note(kind, text));
    this.story = story;
    this.#founded = world.machines[0]?.lineage;
  }

  /** The machine that decides; undefined where it is refused for good, and with it every decision. */
  get voter(): Machine | undefined {
    // Of several voters whoever leads; it takes commands from everywhere.
    const leader = this.#world.machines.find((machine) => {
      const view = statusOf(machine);
      return view?.state === 'member' && view.mesh !== null && view.mesh.voters > 1 && view.self.leader;
    });
    if (leader !== undefined) return leader;
    const only = this.mender.heir?.lineage ?? this.#founded;
    const machine = only === undefined ? undefined : keeperOf(only);
    return machine === undefined || statusOf(machine)?.state === 'refused' ? undefined : machine;
  }

  /** A look at all screens. */
  act(): void {
    this.approve();
    this.mender.mendQuorum();
    const { voter } = this;
    if (voter === undefined) return this.mender.mendForksWithoutVoter();
    const seen = statusOf(voter);
    if (seen === undefined) return;
    // While it is in doubt which machine the voter is, it decides nothing but that.
    if (seen.state === 'contested') return this.#settle(voter, seen.self, seen.self.contest);
    if (seen.mesh?.parting != null) return this.#endParting(voter, seen, seen.mesh.voters);
    this.mender.mendForks(voter);
    for (const { fingerprint } of seen.requests) this.#say(voter, { kind: 'approve', fingerprint });
    for (const machine of [...this.#world.machines]) if (!machine.lineage.lying) this.#lookAt(machine, voter, seen);
  }

  /** Whatever was asked for by the owner, the owner also approves, where a machine asks for a person's word. */
  approve(): void {
    for (const machine of this.#world.machines)
      for (const { id, asksHere } of statusOf(machine)?.approvals ?? [])
        if (asksHere !== null) this.#say(machine, { kind: 'answer', request: id, approves: true, reason: '' });
  }

  #lookAt(machine: Machine, voter: Machine, seen: StatusView): void {
    const view = statusOf(machine);
    if (view === undefined) return;
    if (view.state === 'refused') return this.#say(machine, { kind: 'leave' });
    if (view.state === 'unjoined')
      return this.#say(machine, {
        kind: 'join',
        options: { mode: 'request', mesh: this.#tag, expect: null, peers: [] },
      });
    if (view.state === 'contested') {
      const known = seen.nodes.find(({ aid }) => aid === machine.lineage.text);
      if (known !== undefined && (known.contest !== null || this.#losesPatience()))
        return this.#settle(voter, known, known.contest);
    }
    for (const node of view.nodes) {
      const standing = node.trust?.standing;
      const known = seen.nodes.find(({ aid }) => aid === node.aid);
      if (known === undefined || standing === undefined || standing === 'clear' || standing === 'convicted') continue;
      if (standing === 'frozen')
        return this.#say(this.#witnessTo(known.aid) ?? voter, { kind: 'settle', who: known.name, copy: null });
      // What one machine has seen is on its way to the others.
      if (known.contest !== null || this.#losesPatience()) return this.#settle(voter, known, known.contest);
    }
  }

  #losesPatience(): boolean {
    this.#patience -= 1;
    return this.#patience < 0;
  }

  /** Of one voter the owner says so; of several, whoever is on two machines gets a new key, and with it its voice back. */
  #endParting(voter: Machine, { self, nodes }: StatusView, voters: number): void {
    if (voters === 1) return this.#say(voter, { kind: 'settle', who: self.name, copy: null });
    for (const node of nodes) {
      const lineage = this.#world.lineages.find(({ text }) => text === node.aid);
      const keeper = node.contest === null || lineage === undefined ? undefined : keeperOf(lineage);
      if (keeper !== undefined) return this.#rotate(keeper);
    }
  }

  #settle(voter: Machine, { aid, name }: NodeView, contest: ConflictView | null): void {
    const lineage = this.#world.lineages.find(({ text }) => text === aid);
    const keeper = lineage === undefined ? undefined : keeperOf(lineage);
    if (keeper === undefined) return;
    const boot = keeper.run === null ? '' : bootName(keeper.run.start.identity.boot);
    const copy = contest?.holders.find((holder) => holder.boot !== boot && holder.address !== keeper.address.host);
    // What a voter asks for whose history is frozen, the others deny, and say why.
    const asker = this.#isFrozen(voter, this.#votersBeside(aid)) ? (this.#witnessTo(aid) ?? voter) : voter;
    const isLed = statusOf(voter)?.mesh?.leader != null;
    if (copy !== undefined && isLed) return this.#say(asker, { kind: 'settle', who: name, copy: copy.boot });
    // Two memories of one run look alike to everybody, and without this voter there may be nobody to settle it: a new key tells them apart.
    this.#rotate(keeper);
  }

  /** Of several voters none believes a machine in doubt about itself: the owner goes to another one, if possible to one that nobody doubts. */
  #witnessTo(aid: string): Machine | undefined {
    const voters = this.#votersBeside(aid);
    return voters.find((voter) => !this.#isFrozen(voter, voters)) ?? voters[0];
  }

  #votersBeside(aid: string): readonly Machine[] {
    return this.#world.machines.filter((machine) => {
      const view = statusOf(machine);
      return (
        view?.state === 'member' && machine.lineage.text !== aid && (view.mesh?.voters ?? 0) > 1 && view.self.voter
      );
    });
  }

  #isFrozen({ lineage }: Machine, judges: readonly Machine[]): boolean {
    return judges
      .flatMap((judge) => statusOf(judge)?.nodes ?? [])
      .some(({ aid, trust }) => aid === lineage.text && trust?.standing === 'frozen');
  }

  #rotate(keeper: Machine): void {
    if (keeper.run?.swarm.rotationFault() !== undefined) return;
    this.#note('rotate', `${keeper.name}: rotate`);
    this.#world.rotate(keeper, { recovery: false, untold: false });
  }

  /** What was said a moment ago may still be on its way to a quorum. */
  #say(machine: Machine, command: Command): void {
    const words = JSON.stringify(command);
    if (this.#world.now - (this.#said.get(`${machine.name} ${words}`) ?? -Infinity) < PATIENCE_MS) return;
    this.#said.set(`${machine.name} ${words}`, this.#world.now);
    const id = this.#world.command(machine, command);
    const reply = machine.replies.get(id);
    const refused = reply?.kind === 'refused' ? `: refused, ${reply.refusal.text}` : '';
    this.#note(command.kind, `${machine.name}: ${words}${refused}`);
  }

  #note(kind: keyof Owner['counts'], text: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.story.push(`${(this.#world.now / 1_000).toFixed(3)} s  the owner, at ${text}`);
  }
}

/** Which machine of an identity is to stay: one with the newest key that is left, the oldest of them. */
function keeperOf({ machines }: Lineage): Machine | undefined {
  const newest = Math.max(...machines.map(({ identity }) => identity.established.rotations));
  return machines.find(({ identity }) => identity.established.rotations === newest);
}

function statusOf(machine: Machine): StatusView | undefined {
  return machine.run?.view;
}
