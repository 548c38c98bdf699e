import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const httpFaults = {
  'RN-HTTP-001': {
    title: 'the HTTP server cannot listen',
    why: 'Another program uses the port, the port needs root, or this machine does not have the address.',
    effect: 'Nothing listens on that address.',
    ...inTerminal('Choose another address with --listen.'),
    retry: 'never',
    exit: EXIT.unavailable,
  },
  'RN-HTTP-002': {
    title: 'the TLS certificate cannot be used',
    why: 'A file is unreadable or not PEM, the key is encrypted, or the key belongs to another certificate.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...inTerminal(
      'Pass a PEM certificate with --tls-cert and its unencrypted key with --tls-key, or omit both for a self-signed certificate.',
    ),
    retry: 'never',
    exit: EXIT.badInput,
  },
} as const satisfies Record<string, FaultEntry>;
