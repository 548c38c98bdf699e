/** While a vote for a newcomer waits for approval, its invitation is shown a second time; then a person approves. */
import { assert } from '#core/errors/assert.ts';
import { HOUR } from '#core/time/time.ts';
import type { Invitation } from '#mesh/node/state/views.ts';
import { capsHold } from '../checkers/caps-hold.ts';
import { type Violation, Watch } from '../checkers/watch.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import { identityFrom } from '../machine.ts';
import { Owner } from '../owner.ts';
import { Truth } from '../truth.ts';
import { World } from '../world.ts';

/** What the checker found, and what the founder has told since the invitation. */
export function lateQuarantine(): { readonly violations: readonly Violation[]; readonly codes: readonly string[] } {
  const crypto = new KeyRegistry().port();
  const world = new World({ seed: 'late quarantine', cryptoOf: () => crypto, choosesVoters: false, memories: false });
  const violations: Violation[] = [];
  world.onlookers.push(new Watch(world, [capsHold({ world, truth: new Truth() })], violations));
  const { tag, machines } = found(world, 3, 3);
  const [founder] = machines;
  assert(founder !== undefined, 'a mesh has a founder');
  const before = founder.events.length;
  const id = world.command(founder, {
    kind: 'invite',
    options: { role: 'member', uses: 1, expiresInMs: HOUR, label: null },
  });
  world.run(1_000);
  const reply = founder.replies.get(id);
  assert(reply?.kind === 'done', 'the founder gives an invitation');
  const come = (name: string): void => {
    const machine = world.add(name, identityFrom(name));
    world.start(machine);
    world.command(machine, {
      kind: 'join',
      options: { mode: 'token', token: (reply.value as Invitation).token, peers: [] },
    });
    world.input(machine, { kind: 'hint', address: founder.address, meshTag: tag, origin: 'mdns' });
    world.run(10_000);
  };
  come('cyd');
  // With a turn of its own its keys are in the log, as a voter's have to be.
  world.command(founder, { kind: 'drill', targets: ['cyd'], reason: '' });
  world.run(5_000);
  world.command(founder, { kind: 'add-voter', who: 'cyd', witness: false });
  come('dan');
  new Owner(world, tag, []).approve();
  world.run(30_000);
  return { violations, codes: founder.events.slice(before).map(({ code }) => code) };
}
