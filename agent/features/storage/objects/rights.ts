/** The rights that the file store's methods need beyond their role. */
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Touches } from '#agent/platform/feature.ts';
import { isReservedFile, touchesOfFile } from './public/reserved-files.ts';

/** `exists` tells whether the store has a current version of a name. */
export function touchesOf(exists: (name: string) => Promise<boolean>): Touches<'objects'> {
  const ofChange = ({ name }: { readonly name: string }): readonly Touch[] => touchesOfFile(name);
  const ofUpload = async ({ name }: { readonly name: string }): Promise<readonly Touch[]> =>
    isReservedFile(name) ? touchesOfFile(name, !(await exists(name))) : [];
  return {
    'objects.put': ofUpload,
    'objects.upload-begin': ofUpload,
    'objects.upload-part': ofUpload,
    'objects.upload-complete': ofUpload,
    'objects.upload-abort': ofUpload,
    'objects.remove': ofChange,
    'objects.restore': ofChange,
  };
}

export function purgedObject(name: string): Touch {
  return {
    kind: 'admin',
    needs: 'role',
    excludesAgents: true,
    action: 'restore it',
    right: { action: `restore ${name}, which was purged` },
    reason: `${name} was purged`,
    next: "Run this command where an admin's key is. If it has a passphrase, run `ssh-add` first.",
  };
}
