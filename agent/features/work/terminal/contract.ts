import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import { terminalInput, terminalOutput, terminalSize } from '#agent/platform/workloads/terminal.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

const port = z.int().min(1).max(65_535);
const shell = {
  ...terminalSize.shape,
  term: z
    .string()
    .regex(/^[\w.+-]{1,64}$/)
    .catch('xterm'),
  command: z
    .array(
      z
        .string()
        .max(4_096)
        .regex(/^[^\0]*$/),
    )
    .max(64),
  isPiped: z.boolean().optional().describe('run the command without a terminal, so that bytes pass unchanged'),
  token: z.hex().max(64).optional().describe('the one whose digest `terminal.grant-shell` approved'),
};

export const errors = defineErrors({
  terminalNotOpened: {
    code: 'RN-TERMINAL-001',
    title: 'the shell or connection was not opened',
    why: 'The node runs no work or has too many open, the approval was used or has expired, or nothing listens on the port.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: 'Remove the cause, and run the command again.',
    retry: 'never',
    exit: EXIT.failed,
  },
});

export const contract = {
  api: {
    'terminal.open': {
      summary:
        'Run a shell on a node. The body is its input, as lines of JSON: `{data}` in base64, or `{rows, columns}`.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'open a shell on {node}',
      upload: true,
      input: z.strictObject({ node: nodeReference, ...shell }),
      output: terminalOutput,
      streams: 'items',
    },
    'terminal.forward': {
      summary: 'Connect the body and the response to a TCP port on the loopback address of a node.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'forward ports',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ node: nodeReference, port }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'terminal.probe': {
      summary: 'Whether a TCP port on the loopback address of a node accepts a connection.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, port }),
      output: z.boolean(),
    },
  },
  rpc: {
    'terminal.probe': {
      summary: 'Whether a local TCP port accepts a connection.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ port }),
      output: z.boolean(),
    },
  },
  streams: {
    'terminal.shell': {
      summary: 'Run a shell here.',
      access: 'work',
      touches: 'unprotected',
      activity: 'tasks',
      input: z.object(shell),
      upload: terminalInput,
      output: terminalOutput,
    },
    'terminal.connect': {
      summary: 'Connect to a local TCP port.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({ port }),
      upload: 'bytes',
      output: 'bytes',
    },
  },
  highRiskCommands: {
    'terminal.grant-shell': {
      summary: 'Allow one shell as an account of the node, within an hour.',
      risk: 'policy',
      input: z.object({ user: grantSchema.shape.user.unwrap(), digest: z.hex().length(64) }),
    },
  },
  errors,
  events: {
    SHELL_OPENED: 'somebody opened a shell on a node',
    SHELL_CLOSED: 'a shell ended',
    PORT_FORWARDED: "somebody connected to a node's port through `robonet forward`; recorded once an hour",
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    terminal: typeof contract;
  }
}
