/**
 * `worker.ts MILLISECONDS`: a long-lived pool worker that replies to each job after that delay. With a delay, each
 * execution has a unique output.
 */
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';

const delayMs = Number(process.argv[2]);
const reply = (id: string, output: string | null): boolean =>
  process.stdout.write(`${JSON.stringify({ id, output })}\n`);

createInterface({ input: process.stdin }).on('line', (line) => {
  const { id } = JSON.parse(line) as { readonly id: string };
  if (delayMs === 0) reply(id, null);
  else setTimeout(reply, delayMs, id, randomUUID());
});
