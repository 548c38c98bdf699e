/** Where a story plays: a world of whole nodes with all checkers watching, its machines by name, and what one sentence leaves for the next. */
import { assert } from '#core/errors/assert.ts';
import type { Command, Reply } from '#mesh/node/state/step.ts';
import { unknownWord } from '#scripts/words.ts';
import { CHECKERS } from '../checkers/all.ts';
import { unsettled } from '../checkers/all-is-settled.ts';
import type { Checker } from '../checkers/checker.ts';
import { type Violation, Watch } from '../checkers/watch.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { witnessed } from '../crypto/witness.ts';
import type { DiskImage } from '../disk.ts';
import { found, NODES_MAX } from '../founding.ts';
import type { Machine } from '../machine.ts';
import { Owner } from '../owner.ts';
import { Truth } from '../truth.ts';
import { World } from '../world.ts';
import { Unreadable } from './sentence.ts';

export class Stage {
  readonly world: World;
  readonly backUps = new Map<Machine, DiskImage>();
  /** Who has carried out an approved command, in order. */
  readonly turns: Machine[] = [];
  /** What has happened, for people. */
  readonly told: string[] = [];
  readonly #checkers: readonly Checker[];
  readonly #violations: Violation[] = [];
  readonly #watch: Watch;
  #mesh: { readonly tag: string; readonly owner: Owner } | null = null;
  readonly #eventsBefore = new Map<Machine, number>();
  /** The newest last. */
  readonly #commands: { readonly at: Machine; readonly id: number }[] = [];

  constructor(seed: string) {
    const truth = new Truth();
    const crypto = new KeyRegistry().port();
    // Trust takes hours and a story lasts minutes, so everybody is listened to; and nobody gets a vote but by the story.
    this.world = new World({
      seed,
      cryptoOf: (index) => witnessed(crypto, truth.witness(index)),
      memories: false,
      levelFloor: 2,
      choosesVoters: false,
      timing: 'sdcard',
    });
    truth.watch(this.world);
    this.#checkers = CHECKERS.map((make) => make({ world: this.world, truth }));
    this.#watch = new Watch(this.world, this.#checkers, this.#violations);
    this.world.onlookers.push(this.#watch, {
      onStep: (machine, _input, { events }) => {
        for (const { code } of events) if (code === 'COMMAND_TURN') this.turns.push(machine);
      },
    });
  }

  found(nodes: number, voters: number): void {
    if (this.#mesh !== null) throw new Unreadable('a story has one mesh');
    if (voters < 1 || voters > nodes || nodes > NODES_MAX)
      throw new Unreadable(`a mesh has 1 to ${NODES_MAX} machines, of which one to all vote`);
    const { tag } = found(this.world, nodes, voters);
    this.#mesh = { tag, owner: new Owner(this.world, tag, this.told) };
    for (const machine of this.world.machines) this.#eventsBefore.set(machine, machine.events.length);
  }

  get mesh(): { readonly tag: string; readonly owner: Owner } {
    assert(this.#mesh !== null, 'a story begins with its mesh');
    return this.#mesh;
  }

  machine(name: string): Machine {
    const machine = this.world.machines.find((one) => one.name === name);
    const names = this.world.machines.map((one) => one.name);
    if (machine === undefined) throw new Unreadable(unknownWord('machine', name, names).wrong);
    return machine;
  }

  /** `ada, bob and cyd`, or `all`. */
  machines(names: string): readonly Machine[] {
    return names === 'all' ? this.world.machines : names.split(/, | and /).map((name) => this.machine(name));
  }

  /** A machine that has to be on, or off, for what is done to it. */
  switched(wanted: 'on' | 'off', name: string): Machine {
    const machine = this.machine(name);
    if ((machine.run === null) !== (wanted === 'off')) throw new Unreadable(`${name} has to be ${wanted} for this`);
    return machine;
  }

  /** What a machine has reported since the mesh stood. */
  eventsOf(machine: Machine): Machine['events'] {
    return machine.events.slice(this.#eventsBefore.get(machine));
  }

  command(name: string, command: Command): void {
    const at = this.switched('on', name);
    this.#commands.push({ at, id: this.world.command(at, command) });
  }

  /** To the last command; undefined while there is none. */
  get reply(): Reply | undefined {
    const last = this.#commands.at(-1);
    if (last === undefined) throw new Unreadable('no command was given');
    return last.at.replies.get(last.id);
  }

  /** Number of the newest request for approval that a command has made. */
  get request(): string {
    for (const { at, id } of this.#commands.toReversed()) {
      const reply = at.replies.get(id);
      const value = reply?.kind === 'done' ? reply.value : null;
      if (typeof value === 'object' && value !== null && 'request' in value && typeof value.request === 'string')
        return value.request;
    }
    throw new Unreadable('no command that takes approval has been accepted');
  }

  /** The first thing that a checker has found. */
  violation(): string | undefined {
    this.#watch.lookAtAll();
    const [first] = this.#violations;
    return first === undefined ? undefined : `${first.checker}: ${first.text}`;
  }

  /** What a random trace would still wait for at its end. */
  missing(): string | undefined {
    return (
      unsettled(this.world, this.mesh.owner.voter) ??
      this.#checkers.map((checker) => checker.pending?.()).find((text) => text !== undefined)
    );
  }
}
