import { nodeNames } from '#agent/cli/connection.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

/** The command-line options of a staged rollout. Any one of them makes a change staged. */
export const rolloutOptions: readonly OptionSpec[] = [
  {
    flags: '--staged',
    text: 'change one node first, then twice as many in each stage; revert if a node becomes unhealthy',
  },
  { flags: '--canary <node>', text: 'like --staged, starting with this node', complete: nodeNames },
  { flags: '--check <command>', text: 'like --staged, and this shell command must succeed on each node' },
  {
    flags: '--soak <duration>',
    text: 'like --staged, and each stage runs this long before it is checked (default: 10s)',
    parse: parseDuration,
  },
];
