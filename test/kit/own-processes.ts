/**
 * Runs before each unit test file. An agent kills what it takes for its own leftovers: roboNet's systemd units, or every process of a task's uid,
 * also in containers. So agents under test see no systemd, and each test process has its own task uids.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** Above the ranges that accounts, systemd and containers get, and below 2^31. */
const UNASSIGNED_UID = 0x7000_0000;
const BLOCKS = 65_000;
const BLOCK_UIDS = 4_096;
const AGENT_UIDS = 2_048;
/** A rootless container has only 65,536 uids, and cannot signal anything outside itself. */
const ROOTLESS_UID = 61_184;

const hasAllUids = fs.readFileSync('/proc/self/uid_map', 'utf8').includes('4294967295');
const firstUid = hasAllUids ? UNASSIGNED_UID + (process.pid % BLOCKS) * BLOCK_UIDS : ROOTLESS_UID;

/** The first uid for tests that make a sandbox without an agent. */
export const SPARE_UID = firstUid + AGENT_UIDS;

process.env['ROBONET_FIRST_TASK_UID'] = String(firstUid);

const { existsSync } = fs;
if (existsSync('/run/systemd/system')) {
  fs.existsSync = (path) => path !== '/run/systemd/system' && existsSync(path);
  syncBuiltinESMExports();
}
