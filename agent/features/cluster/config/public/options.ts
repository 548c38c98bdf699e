import { nodeNames } from '#agent/cli/connection.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

/** Each of them makes a change a staged one. */
export const rolloutOptions: readonly OptionSpec[] = [
  { flags: '--staged', text: 'one node first, then doubling stages; revert if a node turns unhealthy' },
  { flags: '--canary <node>', text: 'staged, starting with this node', complete: nodeNames },
  { flags: '--check <command>', text: 'staged; this shell command must succeed on each node' },
  {
    flags: '--soak <duration>',
    text: 'staged; how long each stage runs before it is checked (default: 10s)',
    parse: parseDuration,
  },
];
