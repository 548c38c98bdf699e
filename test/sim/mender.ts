/**
 * The owner's last resort, where the screens name it: `voters repair` and `voters follow`. These would also cover up a mesh that
 * is stuck by its own fault, so a quorum is repaired only where the owner has in truth copied or put back too many voters, or a liar has one of two votes.
 */
import { type Millis, MINUTE } from '#core/time/time.ts';
import { quorumOf } from '#mesh/consensus/config/configuration.ts';
import type { RepairAdvice, RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { Command } from '#mesh/node/state/step.ts';
import { newestConfiguration } from './checkers/all-meet-again.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

type Planned = Extract<Command, { kind: 'repair-quorum' | 'follow' }>;

/** For so long milder means are tried. */
const PATIENCE_MS: Millis = MINUTE;
const ANSWER_STEP_MS: Millis = 100;
const REPAIR: Planned = { kind: 'repair-quorum', reason: '', plan: null };

/** Wait for what a command answers; undefined for a refusal. */
function answerTo(world: World, machine: Machine, command: Planned): unknown {
  const id = world.command(machine, command);
  const until = world.now + MINUTE;
  while (!machine.replies.has(id) && world.now < until) world.run(ANSWER_STEP_MS);
  const reply = machine.replies.get(id);
  return reply?.kind === 'done' ? reply.value : undefined;
}

/** The command with the plan that its machine has shown for it; as it was where that is refused. */
export function withPlan(world: World, machine: Machine, command: Planned): Planned {
  return { ...command, plan: (answerTo(world, machine, command) as { readonly id: string } | undefined)?.id ?? null };
}

export class Mender {
  /** Where the quorum was repaired. */
  heir: Machine | undefined;
  readonly #world: World;
  readonly #note: (kind: Planned['kind'], text: string) => void;
  #stalledSince: Millis | null = null;

  constructor(world: World, note: (kind: Planned['kind'], text: string) => void) {
    this.#world = world;
    this.#note = note;
  }

  /** Repair what has been stalled for long, and go round with it. */
  mendQuorum(): void {
    if (this.heir !== undefined) for (const machine of this.#saying('offered')) this.#follow(machine, this.heir);
    const stalled = this.#stalled().find((machine) => this.#hasCause(machine));
    this.#stalledSince = stalled === undefined ? null : (this.#stalledSince ?? this.#world.now);
    if (stalled === undefined || this.#world.now - (this.#stalledSince ?? 0) < PATIENCE_MS) return;
    const plan = answerTo(this.#world, stalled, REPAIR) as RepairPlan | undefined;
    const newest = this.#stalled().find(({ run }) => run?.view.self.name === plan?.survivors[0]?.name) ?? stalled;
    if (!this.#say(newest, REPAIR)) return;
    this.heir = newest;
    this.#stalledSince = null;
  }

  /** Of histories that nobody can weigh, that of the voter counts. */
  mendForks(voter: Machine): void {
    for (const machine of this.#saying('forked'))
      if (adviceAt(machine, 'forked')?.nodes.includes(voter.run?.view.self.name ?? '') === true)
        this.#follow(machine, voter);
  }

  /** Where the only voter is convicted any of them will do: that of the first machine that a screen names. */
  mendForksWithoutVoter(): void {
    const named = this.#saying('forked').flatMap((machine) => adviceAt(machine, 'forked')?.nodes ?? []);
    const first = this.#world.machines.find(
      ({ run }) => run?.view.state === 'member' && named.includes(run.view.self.name),
    );
    if (first !== undefined) this.mendForks(first);
  }

  #hasCause(machine: Machine): boolean {
    const config = newestConfiguration(machine);
    const isUntouched = (voter: string): boolean =>
      this.#world.machines.some(({ lineage, tampered }) => lineage.text === voter && !tampered && !lineage.lying) &&
      !this.#world.lineages.some(({ text, cloned }) => text === voter && cloned);
    return config !== undefined && config.voters.filter(isUntouched).length < quorumOf(config);
  }

  /** Where the screen names a repair: the voters elect nobody, or too few are there, since a liar is no node any more. */
  #stalled(): readonly Machine[] {
    const { lineages, machines } = this.#world;
    return [...this.#saying('stalled'), ...(lineages.some(({ lying }) => lying) ? machines.filter(lacksQuorum) : [])];
  }

  #saying(kind: RepairAdvice['kind']): readonly Machine[] {
    return this.#world.machines.filter((machine) => !machine.lineage.lying && adviceAt(machine, kind) !== undefined);
  }

  #follow(machine: Machine, whom: Machine): void {
    this.#say(machine, { kind: 'follow', who: whom.lineage.text, plan: null });
  }

  #say(machine: Machine, command: Planned): boolean {
    const planned = withPlan(this.#world, machine, command);
    const isDone = planned.plan !== null && answerTo(this.#world, machine, planned) !== undefined;
    this.#note(command.kind, `${machine.name}: ${command.kind}${isDone ? '' : ': refused'}`);
    return isDone;
  }
}

function lacksQuorum({ run }: Machine): boolean {
  return (
    run?.view.state === 'member' &&
    run.view.nodes.filter(({ voter, liveness }) => voter && liveness === 'up').length < (run.view.mesh?.quorum ?? 0)
  );
}

function adviceAt({ run }: Machine, kind: RepairAdvice['kind']): RepairAdvice | undefined {
  return run?.view.state === 'member' ? run.view.mesh?.repairs.find((advice) => advice.kind === kind) : undefined;
}
