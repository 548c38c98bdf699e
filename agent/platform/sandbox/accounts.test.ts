import { chmodSync, chownSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { grantedGroups } from './accounts.ts';

test.runIf(process.getuid() === 0)("a task joins the group of a granted folder, but not root's", () => {
  const folder = mkdtempSync(join(tmpdir(), 'granted-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o770);
  chownSync(folder, 0, 44);
  expect(grantedGroups({ write: [folder] })).toEqual([44]);
  chownSync(folder, 0, 0);
  expect(grantedGroups({ write: [folder] })).toEqual([]);
});
