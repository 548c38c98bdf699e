/** Sentences about the audit, the policy and the operators. */
import { counted, isWithin, listing, listOf, momentWords, rangeWords } from '#agent/platform/contract/answers.ts';
import { type Answer, frame, type TimeRange, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

const OPERATIONS = {
  reboot: 'rebooted',
  restart: 'restarted',
  shutdown: 'shut down, turned off, powered off',
  update: 'updated, upgraded',
};

/** Answers a question about past high-risk commands, after verifying the mesh log as `robonet audit` does. */
async function auditAnswer(
  entries: readonly string[],
  asked: {
    readonly node?: string | undefined;
    readonly what?: readonly string[] | undefined;
    readonly range: TimeRange | undefined;
  },
): Promise<Answer> {
  const [{ auditLog }, { createNodeCrypto }] = await Promise.all([
    import('#mesh/ledger/audit.ts'),
    import('#core/node/crypto.ts'),
  ]);
  const verdict = auditLog(
    createNodeCrypto(),
    entries.map((entry) => new Uint8Array(Buffer.from(entry, 'base64url'))),
  );
  if (verdict.kind !== 'holds')
    throw new Fault(
      ERROR_CODE.invalidAuditLog,
      `this node's log: entry ${String(verdict.index)} is invalid: ${verdict.why}`,
    );
  const { node, what, range } = asked;
  const kinds = what?.flatMap((kind) => (kind === 'restart' ? [kind, 'reboot'] : [kind]));
  const rows = verdict.commands
    .filter(
      ({ since, targets }) =>
        isWithin(since, range) && (node === undefined || targets.some(({ name }) => name === node)),
    )
    .filter(({ operation }) => kinds?.some((kind) => operation.includes(kind)) ?? true)
    .toSorted((a, b) => b.since - a.since)
    .map((view) => ({
      time: momentWords(view.since),
      by: view.requester ?? (view.operators.join(', ') || view.by.name),
      command: view.what,
      result: view.phase,
    }));
  const [last] = rows;
  const text =
    last === undefined
      ? `The audit has no such command${rangeWords(range)}. It holds only commands that needed approval.`
      : `The latest of ${counted(rows.length, 'command')}${rangeWords(range)} was by ${last.by} on ${last.time}: ${last.command} (${last.result}).`;
  return { text, rows: rows.slice(0, 50) };
}

export const vocabulary: Vocabulary = {
  topic: 'approvals',
  frames: [
    frame({
      method: 'log',
      commands: ['audit'],
      examples: ['show [me] the audit log [{range}]', 'who did what [{range}]'],
      nouns: [
        `audit log, audit trail, audit history, audit record, audit entries, who did what, who approved, was approved, were approved, been approved, got approved, approval history, past approvals,
          recent approvals, command history, commands, admin actions, privileged actions, who changed what, who has done what, who ran what, who changed things,
        who has been doing what, who did anything, =audit`,
      ],
      also: 'audit, recent, last, latest, entry, run, ran, executed, issued, risky, high-risk, that, action, operation, when, who, done, made, order, approved, history, full',
      slots: { node: { type: 'node' }, range: { type: 'range' } },
      answer: auditAnswer,
    }),
    frame({
      method: 'log',
      commands: ['audit'],
      examples: ['show the audit'],
      nouns: ['show audit, show me audit, view audit, see audit, list audit, open audit, in audit, print audit'],
      precedes: true,
      answer: (entries) => auditAnswer(entries, { range: undefined }),
    }),
    frame({
      method: 'log',
      commands: ['audit'],
      examples: ['who {what} [{node}] [{range}]'],
      nouns: ['who'],
      also: 'last, approved, ordered, asked, requested, one who, person, responsible, triggered, was it',
      slots: {
        what: { type: { choices: OPERATIONS }, isRequired: true },
        node: { type: 'node' },
        range: { type: 'range' },
      },
      answer: auditAnswer,
    }),
    frame({
      method: 'policy',
      commands: ['policy'],
      examples: ['show [me] the [approval] policy'],
      nouns: [
        `policy, admission, many approvals, many votes, approval rules, commands need approval, commands require approval, actions need approval, many people must approve,
        many signatures, many approvers, many operators, who can join, who may join, who is allowed to join, what approvals does, which approvals does`,
      ],
      also: 'approval, quorum, mode, needed, required, reboot need, reboot require, reboot, shutdown, security, open, closed, take, must, approve, sign, rule, current, risky, dangerous, wipe',
      answer: ({ admission, voters, commands }) => ({
        text: `Admission is ${admission}, and the mesh has ${counted(voters, 'voter')}. Approvals needed: ${[
          ...Map.groupBy(commands, ({ needed }) => needed),
        ]
          .map(
            ([needed, own]) =>
              `${String(needed)} for ${listOf(
                own.map(({ name }) => name),
                5,
              )}`,
          )
          .join('; ')}.`,
        rows: commands.map(({ name, risk, needed }) => ({ command: name, risk, approvals: needed })),
      }),
    }),
    frame({
      method: 'approvals.operators',
      commands: ['operator list', 'operator'],
      examples: ['(list|who are) the operators'],
      nouns: [
        `operator, admin, administrator, has access, have access, got access, with access, who is allowed, who may, permissions, admin access, admin rights, user account, access list, authorized, authorised, roles,
          who can access, who can control, who can manage, who can administer, who can use, who can run, who can change, who can make, who can log in, who can log into, who can approve,
          who is allowed to run, who is allowed to change, who is allowed to use, who is allowed to log in, which users, what users, list users, show users, who can get in,
        who can get into, who has control, who has rights, who has keys, who has got keys, who got keys, who has permission, who else can, who manages, who owns, authorised users, authorized users, =users`,
      ],
      also: `role, rights, run, command, change, thing, stuff, do, user, people, access, key, account, root, system, else, allowed, registered, mesh, granted, level, kind,
        control, manage`,
      precedes: true,
      answer: (operators) => ({
        text: `${listing(
          'operator',
          operators.map(({ name, role }) => `${name} (${role})`),
        )} The local accounts of the nodes are not listed.`,
      }),
    }),
  ],
};
