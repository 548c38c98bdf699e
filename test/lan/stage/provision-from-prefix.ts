/** `PREFIX BIN`: copies an npm prefix to /usr/local of a lab laptop, provisions a host with the commands in its folder BIN, and prints the mesh. */
import { runChecked } from '../lab/command.ts';
import { Lab } from '../lab/lab.ts';

const [prefix, bin] = process.argv.slice(2);
const lab = await Lab.up();
const laptop = await lab.addHost({ name: 'laptop', kind: 'booted', ownsKey: 'admin' });
const attic = await lab.addHost({ name: 'attic' });
await runChecked(['cp', '-a', `${prefix}/.`, laptop.path('/usr/local')]);
// The last command checks that npm's link was not replaced.
const script = 'sudo $1/robonet init home && $1/provision $2 --accept-new && $1/robonet nodes && test -L $1/robonet';
process.stdout.write(
  await laptop.check(['sh', '-c', script, 'sh', `/usr/local/${bin}`, attic.address], {
    user: 'admin',
    timeoutMs: 180_000,
  }),
);
await lab.down();
