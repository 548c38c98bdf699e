/** `npm run manual`: builds the manual as a searchable site in dist/manual. */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '#core/node/command-line/report.ts';
import { buildManual } from '#scripts/manual/site.ts';

const USAGE = `usage: npm run manual

Builds the manual as a searchable site in dist/manual. It needs micromamba, to install mdBook.
`;

function main(): void {
  const { values } = parseArgs({ options: { help: { type: 'boolean', short: 'h', default: false } } });
  if (values.help) return void process.stdout.write(USAGE);
  const root = resolve(import.meta.dirname, '..');
  const out = join(root, 'dist', 'manual');
  buildManual(root, out);
  process.stdout.write(`Open ${join(out, 'index.html')}\n`);
}

try {
  main();
} catch (error) {
  process.stderr.write(`manual: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
