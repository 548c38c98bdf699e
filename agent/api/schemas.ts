/** What each method of the local API accepts; anything else is refused before it reaches the agent. */
import * as z from 'zod';
import { REPORT_CHARACTERS_MAX } from '#agent/features/onboarding/reports/limits.ts';
import { SUBJECTS } from '#agent/features/onboarding/reports/report.ts';
import { REPAIR_REASON_CHARACTERS_MAX } from '#mesh/admission/repair-record.ts';
import type { ApiMethod } from '#agent/api/protocol.ts';
import { FILE_LIMITS } from '#agent/features/files/limits.ts';
import { QUESTION_LIMITS } from '#agent/features/queries/limits.ts';
import { SCHEDULE_LIMITS } from '#agent/features/plans/limits.ts';
import { scheduledGraph } from '#agent/features/plans/graph-schema.ts';
import { TASK_LIMITS } from '#agent/features/tasks/limits.ts';
import { orderFields } from '#agent/features/tasks/order.ts';
import { EVENTS_MAX } from '#agent/api/limits.ts';
import { NEXT_KEY_CHARACTERS_MAX } from '#mesh/hcth/next-key.ts';
import { IDENTITY_DOCUMENT_CHARACTERS_MAX } from '#mesh/hcth/identity-document.ts';
import { parseHostPort } from '#core/terminal/address.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { JOB_NAME } from '#mesh/federation/letter.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';

const taskNumber = z.string().regex(/^[0-9a-f]{4,16}$/, { error: 'expected the 16 digits of a task, or the first of them' });
const scheduleNumber = z.string().regex(/^[0-9a-f]{4,16}$/, { error: 'expected the 16 digits of a schedule, or the first of them' });
const nothing = z.strictObject({});
const nodeReference = z.string().min(1).max(80);
const fingerprint = z.string().min(16).max(40);
const address = z.string().refine((text) => parseHostPort(text).kind === 'value', { error: 'expected HOST or HOST:PORT' });
const requestNumber = z.string().min(1).max(32);
const approvalReason = z.string().max(APPROVAL_LIMITS.reasonBytesMax);
const filePath = z.string().min(1).max(FILE_LIMITS.pathCharactersMax);
const meshName = z.string().min(1).max(64);

/** One schema per method. */
export const requestSchemas = {
  status: nothing,
  init: z.strictObject({
    name: meshName,
    admission: z.enum(ADMISSION_MODES),
    trustProfile: z.enum(['lab', 'home', 'fleet']),
    timing: z.enum(['lan', 'sdcard']).optional(),
  }),
  join: z.discriminatedUnion('mode', [
    z.strictObject({ mode: z.literal('token'), token: z.string().min(8).max(4_096), peers: z.array(address).max(64) }),
    z.strictObject({ mode: z.literal('request'), mesh: z.string().min(1).max(64).nullable(), expect: fingerprint.nullable(), peers: z.array(address).max(64) }),
  ]),
  leave: z.strictObject({ votersLost: z.boolean().optional() }),
  invite: z.strictObject({
    role: z.enum(['member', 'voter', 'observer']),
    uses: z.int().min(1).max(ADMISSION_LIMITS.tokenUsesMax),
    expiresInMs: z.int().min(ADMISSION_LIMITS.invitationMsMin).max(ADMISSION_LIMITS.invitationMsMax),
    label: z.string().max(253).nullable(),
  }),
  invitations: nothing,
  report: z.strictObject({ about: z.enum(SUBJECTS), text: z.string().min(1).max(REPORT_CHARACTERS_MAX) }),
  'revoke-invitation': z.strictObject({ tokenId: z.string().min(1).max(64) }),
  approve: z.strictObject({ fingerprint, replaces: nodeReference.optional() }),
  deny: z.strictObject({ fingerprint, reason: z.string().max(200) }),
  forget: z.strictObject({ node: nodeReference }),
  close: z.strictObject({ node: nodeReference, replacedBy: nodeReference.nullable() }),
  rotate: z.strictObject({
    nextKey: z.string().min(1).max(NEXT_KEY_CHARACTERS_MAX).nullable(),
    recovery: z.boolean(),
    document: z.string().min(2).max(IDENTITY_DOCUMENT_CHARACTERS_MAX).nullable(),
    dryRun: z.boolean(),
  }),
  'identity-document': z.strictObject({ node: nodeReference.nullable() }),
  'export-next-key': nothing,
  'forget-next-key': z.strictObject({ digest: z.string().regex(/^[0-9a-f]{64}$/), how: z.enum(['escrowed', 'exported']), place: z.string().min(1).max(200) }),
  bar: z.strictObject({ node: nodeReference, reason: z.string().min(1).max(160) }),
  unbar: z.strictObject({ node: nodeReference }),
  'add-voter': z.strictObject({ node: nodeReference, witness: z.boolean() }),
  'repair-quorum': z.strictObject({ reason: z.string().max(REPAIR_REASON_CHARACTERS_MAX), plan: z.string().max(8).nullable() }),
  'follow-log': z.strictObject({ node: nodeReference, plan: z.string().max(8).nullable() }),
  'remove-voter': z.strictObject({ node: nodeReference }),
  settle: z.strictObject({ node: nodeReference, copy: z.string().min(3).max(80).nullable() }),
  drill: z.strictObject({ nodes: z.array(nodeReference).min(1).max(APPROVAL_LIMITS.targetsMax), reason: approvalReason }),
  drain: z.strictObject({ node: nodeReference, isOver: z.boolean() }),
  'drain-view': z.strictObject({ node: nodeReference }),
  act: z.strictObject({
    action: z.string().min(1).max(32),
    words: z.array(z.string().max(300)).max(64),
    needs: z.string().max(1_000),
    on: z.array(nodeReference).max(1_000),
    reason: approvalReason,
    dryRun: z.boolean(),
  }),
  'file-read': z.strictObject({ node: nodeReference, path: filePath, offset: z.int().min(0) }),
  'file-digest': z.strictObject({ node: nodeReference, path: filePath }),
  'file-bring': z.strictObject({
    node: nodeReference,
    digest: z.string().regex(/^[0-9a-f]{64}$/),
    size: z.int().min(0),
    offset: z.int().min(0),
    data: z.base64(),
  }),
  'set-admission': z.strictObject({ admission: z.enum(ADMISSION_MODES) }),
  'set-quorum': z.strictObject({ command: z.string().min(1).max(32), quorum: z.int().min(0).max(1_000).nullable() }),
  answer: z.strictObject({ request: requestNumber, approves: z.boolean(), reason: approvalReason }),
  request: z.strictObject({ request: requestNumber }),
  log: nothing,
  policy: nothing,
  federation: nothing,
  'federation-card': z.strictObject({ doors: z.array(address).max(FEDERATION_LIMITS.doorsMax) }),
  'federation-read': z.strictObject({ site: z.string().min(1).max(1_024) }),
  'federation-add': z.strictObject({
    aid: z.string().length(55),
    name: z.string().min(1).max(FEDERATION_LIMITS.nameBytesMax),
    doors: z.array(address).max(FEDERATION_LIMITS.doorsMax),
    exports: z.array(z.string().regex(JOB_NAME)).max(FEDERATION_LIMITS.exportsMax),
  }),
  'federation-remove': z.strictObject({ site: z.string().min(1).max(64) }),
  'federation-run': z.strictObject({
    site: z.string().min(1).max(64),
    job: z.string().regex(JOB_NAME),
    command: z.array(z.string()).max(TASK_LIMITS.wordsMax),
  }),
  'federation-result': z.strictObject({ request: requestNumber }),
  blink: z.strictObject({ node: nodeReference }),
  trust: z.strictObject({ node: nodeReference }),
  identity: nothing,
  events: z.strictObject({ limit: z.int().min(1).max(EVENTS_MAX) }),
  ping: z.strictObject({ node: nodeReference }),
  run: z.strictObject({
    ...orderFields,
    needs: z.string().max(1_000),
    prefers: z.string().max(1_000),
    on: nodeReference.nullable(),
    owner: z.string().min(1).max(64),
    priority: z.enum(PRIORITIES),
    repeatable: z.boolean(),
    dryRun: z.boolean(),
  }),
  'place-set': z.strictObject({
    command: orderFields.command,
    needs: z.string().max(1_000),
    prefers: z.string().max(1_000),
    size: z.strictObject({ count: z.int().min(0), isPercent: z.boolean() }),
    spread: z.string().max(63).nullable(),
  }),
  'run-all': z.strictObject({
    ...orderFields,
    needs: z.string().max(1_000),
    on: z.array(nodeReference).max(1_000),
    among: z.array(nodeReference).max(10_000).nullable(),
  }),
  ask: z.strictObject({
    question: z.string().min(1).max(32),
    needs: z.string().max(1_000),
    on: z.array(nodeReference).max(1_000),
    deadlineMs: z.int().min(1).max(QUESTION_LIMITS.deadlineMsMax),
  }),
  'schedule-draft': z.strictObject({ steps: scheduledGraph }),
  'schedule-add': z.strictObject({ sentence: z.string().max(SCHEDULE_LIMITS.sentenceCharactersMax), steps: scheduledGraph }),
  schedules: nothing,
  schedule: z.strictObject({ schedule: scheduleNumber }),
  'schedule-run': z.strictObject({ schedule: scheduleNumber }),
  'schedule-dismiss': z.strictObject({ schedule: scheduleNumber }),
  'schedule-remove': z.strictObject({ schedule: scheduleNumber }),
  'task-read': z.strictObject({ task: taskNumber, offset: z.int().min(0), waitMs: z.int().min(0).max(TASK_LIMITS.waitMsMax) }),
  'task-write': z.strictObject({ task: taskNumber, offset: z.int().min(0), data: z.base64().nullable() }),
  'task-cancel': z.strictObject({ task: taskNumber }),
  tasks: nothing,
  'push-agent': z.strictObject({
    nodes: z.array(nodeReference).min(1).max(APPROVAL_LIMITS.targetsMax),
    release: z.strictObject({ version: z.string().min(1).max(64), build: z.string().min(1).max(64) }),
  }),
  releases: z.strictObject({ arch: z.string().max(16) }),
  'release-read': z.strictObject({ node: nodeReference, digest: z.string().regex(/^[0-9a-f]{128}$/), offset: z.int().min(0) }),
  'heal-report': nothing,
  doctor: z.strictObject({ peers: z.array(address).max(64) }),
} as const satisfies Record<ApiMethod, z.ZodType>;
