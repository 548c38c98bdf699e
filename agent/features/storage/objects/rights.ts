/** The rights that the file store's methods need beyond their role. */
import type { Touch } from '#agent/platform/contract/effects.ts';

export function purgedObject(name: string): Touch {
  return {
    kind: 'admin',
    needs: 'role',
    excludesAgents: true,
    action: 'restore it',
    reason: `${name} was purged`,
    next: "Run this command where an admin's key is. If it has a passphrase, run `ssh-add` first.",
  };
}
