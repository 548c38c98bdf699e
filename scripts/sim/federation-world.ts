/**
 * `npm run sim -- --world federation`: simulates many federated meshes that send each other work while links are cut,
 * gateways are replaced and voters are offline. docs/internals/scale.md explains the figures.
 */
import { EXIT } from '#core/errors/exit-codes.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import { runFederationWorld } from '#test/sim/federation/world.ts';

/** The most meshes that the simulation accepts, which is the largest number that was tried. */
export const FEDERATION_MESHES_MAX = 200;
const MESHES_DEFAULT = 100;
/** The number of simulated requests and faults for each mesh. */
const STEPS_PER_MESH = 2;

/** Runs one federation simulation, prints its results, and returns the exit code. */
export function runFederation(
  wish: { readonly seed: string; readonly nodes: number | undefined; readonly json: boolean },
  print: (text: string) => void,
): number {
  const meshes = wish.nodes ?? MESHES_DEFAULT;
  const result = runFederationWorld(new KeyRegistry().port(), wish.seed, meshes, STEPS_PER_MESH * meshes);
  if (wish.json) print(JSON.stringify({ meshes, seed: wish.seed, ...result }, null, 2));
  else {
    print(`${meshes} meshes, ${result.lines} lines, seed ${wish.seed}`);
    print(
      `  all lines up after ${seconds(result.linkedMs)}, all news told after ${seconds(result.settledMs)}; each mesh knows ${result.known.toFixed(0)} others`,
    );
    print(`  frames per mesh and minute while nothing happens: ${result.idleFrames.toFixed(1)}`);
    print(
      `  ${result.asked} requests through ${result.cuts} cuts and ${result.gateways} changes of a gateway: ${result.done} done, ${result.refused} refused; all well ${seconds(result.healedMs)} after the last fault`,
    );
    for (const violation of result.violations) print(`  DOES NOT HOLD: ${violation}`);
  }
  return result.violations.length === 0 ? EXIT.ok : EXIT.failed;
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
