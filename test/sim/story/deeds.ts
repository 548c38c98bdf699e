/** What can happen in a story. PartitionActions take no time unless they say so; commands have the words of `robonet`. */
import { HOUR, type Millis, SECOND } from '#core/time/time.ts';
import { withPlan } from '../mender.ts';
import { spanOf, Unreadable } from './sentence.ts';
import type { Stage } from './stage.ts';

/** The first sentence of every story. The machines are founder, ada, bob, cyd, dan and eve; the first ones vote, and founder leads. */
export const OPENING = 'a mesh of N, N voting';

const OWNER_LOOKS_MS: Millis = 5 * SECOND;

/** By form. */
export const DEEDS: Readonly<Record<string, (stage: Stage, ...blanks: string[]) => void>> = {
  [OPENING]: (stage, nodes, voters) => stage.found(Number(nodes), Number(voters)),
  'SPAN pass': ({ world }, span) => world.run(spanOf(span)),

  'NODE loses power': (stage, name) => stage.world.cutPower(stage.switched('on', name)),
  'NODE is switched on': (stage, name) => {
    stage.world.start(stage.switched('off', name));
    stage.world.lookAround(stage.mesh.tag);
  },
  'the clock of NODE jumps SPAN ahead': (stage, name, span) => {
    stage.machine(name).clock.wallAhead += spanOf(span);
  },
  'the clock of NODE jumps SPAN back': (stage, name, span) => {
    stage.machine(name).clock.wallAhead -= spanOf(span);
  },

  'nothing gets from NODES to NODES': block,
  'the network splits NODES from NODES': (stage, these, those) => {
    block(stage, these, those);
    block(stage, those, these);
  },
  'the network heals': ({ world }) => world.network.heal(),

  'the card of NODE is backed up': (stage, name) =>
    void stage.backUps.set(stage.machine(name), stage.machine(name).disk.image()),
  'the card of NODE is restored': (stage, name) => {
    const machine = stage.switched('off', name);
    const image = stage.backUps.get(machine);
    if (image === undefined) throw new Unreadable(`the card of ${name} was never backed up`);
    machine.disk = machine.diskFrom(image);
    machine.lineage.restored = true;
    machine.tampered = true;
  },
  // The copy of ada is ada-2, and off.
  'the card of NODE is copied into another machine': (stage, name) => {
    const { lineage, disk } = stage.machine(name);
    stage.world.addOf(lineage, disk.image());
    lineage.cloned = true;
    for (const machine of lineage.machines) machine.tampered = true;
  },

  'at NODE: invite': (stage, at) =>
    stage.command(at, { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: HOUR, label: null } }),
  'at NODE: join': (stage, at) =>
    stage.command(at, { kind: 'join', options: { mode: 'request', mesh: stage.mesh.tag, expect: null, peers: [] } }),
  'at NODE: node forget NODE': (stage, at, who) => stage.command(at, { kind: 'forget', who }),
  'at NODE: voters remove NODE': (stage, at, who) => stage.command(at, { kind: 'remove-voter', who }),
  'at NODE: voters add NODE': (stage, at, who) => stage.command(at, { kind: 'add-voter', who, witness: false }),
  // These two take as long as their plan does, which is then confirmed.
  'at NODE: voters repair': (stage, at) =>
    stage.command(
      at,
      withPlan(stage.world, stage.switched('on', at), { kind: 'repair-quorum', reason: '', plan: null }),
    ),
  'at NODE: voters follow NODE': (stage, at, who) =>
    stage.command(at, withPlan(stage.world, stage.switched('on', at), { kind: 'follow', who, plan: null })),
  'at NODE: policy quorum WORD N': (stage, at, command, quorum) =>
    stage.command(at, { kind: 'set-quorum', command, quorum: Number(quorum) }),
  'at NODE: drill NODES': (stage, at, targets) =>
    stage.command(at, { kind: 'drill', targets: stage.machines(targets).map(({ name }) => name), reason: '' }),
  'at NODE: approve': (stage, at) =>
    stage.command(at, { kind: 'answer', request: stage.request, approves: true, reason: '' }),
  'at NODE: deny': (stage, at) =>
    stage.command(at, { kind: 'answer', request: stage.request, approves: false, reason: '' }),
  'the owner does what the screens say for SPAN': ({ world, mesh }, span) => {
    for (let left = spanOf(span); left > 0; left -= OWNER_LOOKS_MS) {
      mesh.owner.act();
      world.run(Math.min(left, OWNER_LOOKS_MS));
      world.lookAround(mesh.tag);
    }
  },
};

function block(stage: Stage, senders: string, receivers: string): void {
  for (const from of stage.machines(senders))
    for (const to of stage.machines(receivers)) stage.world.network.block(from, to);
}
