/**
 * `inside.ts MINUTES`, in the lab: runs an app on a virtual machine under memory and disk pressure, and prints the
 * results.
 */
import { AppMesh } from '#test/images/app-mesh.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { measure } from './measure.ts';

const lab = await Lab.up();
let mesh: AppMesh | undefined;
try {
  mesh = await AppMesh.powerOn(lab);
  await mesh.deploy();
  const figures = await measure(mesh, Number(process.argv[2]) * 60_000);
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await mesh?.machine.remove();
  await lab.down();
}
