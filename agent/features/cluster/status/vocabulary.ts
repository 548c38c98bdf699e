/** Sentences about the mesh's roles and its diagnosis. */
import { counted, listing, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { type Answer, commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { presenceAnswer } from './presence-answer.ts';
import { MINUTE } from '#core/time/time.ts';

const ABSENT =
  'dead, gone, lost, missing, kaput, toast, silent, away, offline, down, off, unreachable, unresponsive, disconnected';
/** The problems that an owner can accept. */
const RISKS = {
  BACKUP_MISSING: 'missing backup, no backup, not having backup',
  ALERT_RECEIVER_MISSING: 'missing alert receiver, no alert receiver, no alerts',
  SECURITY_FINDING: 'security finding, scan finding',
  DISK_UNUSED: 'unused disk',
  SERVICE_ADDRESS_CHANGED: 'changed address',
  SERVICE_EXITED: 'exited app, finished app',
  SERVICES_UNEVEN: 'uneven load, uneven apps',
};

function doctorAnswer({ findings }: OutputOf<Api['doctor']>): Answer {
  const rows = findings
    .filter(({ level }) => level !== 'ok')
    .map(({ subject, text, next }) => ({ subject, finding: text, next }));
  return {
    text:
      rows.length === 0
        ? `None of ${counted(findings.length, 'check')} found a problem.`
        : listing(
            'finding',
            rows.map(({ subject, finding }) => `${subject}: ${finding}`),
          ),
    rows,
  };
}

export const vocabulary: Vocabulary = {
  topic: 'the mesh',
  frames: [
    frame({
      method: 'status',
      commands: ['voters'],
      examples: [
        'who is the leader',
        'which (node|one|machine) is the leader',
        '(who|which nodes) are the voters',
        'do we have [a] quorum',
      ],
      nouns: [
        'leader, voter, quorum, in charge, leading, coordinator, master, boss, vote, voting, lead, primary, consensus, raft',
      ],
      also: `elected, member, ok, okay, fine, healthy, status, state, enough, pi, lose, afford, intact, up, online, act, acting, role, serving, main, currently, elect, healthy,
        majority, left, present, holds, runs, lost, can fail, may fail, can go down, before, without losing, tolerate`,
      slots: { node: { type: 'node' } },
      answer: ({ nodes }, { node }) => {
        const voters = nodes.filter(({ voter }) => voter);
        const leader = voters.find((node) => node.leader)?.name;
        const online = voters.filter(({ self, liveness }) => self || liveness === 'up').length;
        const lead = node === undefined || voters.some(({ name }) => name === node) ? '' : `${node} is not a voter. `;
        return {
          text: `${lead}${leader === undefined ? 'There is no leader' : `${leader} is the leader`}, and the mesh has ${counted(voters.length, 'voter')}: ${listOf(voters.map(({ name }) => name))}; ${String(online)} online, and a quorum needs ${String(Math.floor(voters.length / 2) + 1)}.`,
          rows: voters.map(({ name, self, liveness }) => ({ voter: name, state: self ? 'up' : liveness })),
        };
      },
    }),
    frame({
      method: 'doctor',
      commands: ['doctor'],
      examples: ['run the doctor', 'diagnose the network'],
      nouns: ['doctor, run doctor, diagnose, diagnostics, run diagnostics, diagnosis, troubleshoot'],
      also: 'network, problem, say, full, mesh, self, check, connection, connectivity, issue, tool, everything',
      input: () => ({ peers: [] }),
      answer: doctorAnswer,
    }),
    frame({
      method: 'doctor',
      commands: ['doctor'],
      examples: ['why is the network unstable'],
      nouns: [
        'network, connection, wifi, wi-fi, link, lan',
        'flaky, unstable, unreliable, flapping, keep dropping, acting up, playing up, patchy, spotty, dodgy',
      ],
      also: 'why',
      input: () => ({ peers: [] }),
      answer: doctorAnswer,
    }),
    frame({
      method: 'heal-report',
      commands: ['heal-report'],
      examples: ['show the last network split'],
      nouns: ['network split, network partition, split brain, split-brain, heal report'],
      also: 'last, latest, when, happened, during',
      coversPast: true,
      answer: ({ report }) => ({
        text:
          report === null
            ? 'This node has recorded no network partition.'
            : `The last partition lasted from ${momentWords(report.from)} to ${momentWords(report.until)}; \`robonet heal-report\` has the details.`,
      }),
    }),
    frame({
      method: 'status',
      commands: ['nodes'],
      examples: ['is ({nodes}|any node) dead'],
      nouns: [
        `${ABSENT}, alive, back, breathing, with us, =died, hear from, heard from, was online, was last online`,
        '=is, =are, =has, =have, =been, which, any, when, =dead',
      ],
      coversNegation: 'nodes',
      coversPast: true,
      also: 'since, since when, how long, long, what time, last, online, up, slow, asleep, sleeping, broken, completely, totally, for good, pi',
      isUnspoken: true,
      slots: { nodes: { type: 'nodes' } },
      answer: presenceAnswer,
    }),
    frame({
      method: 'status',
      commands: ['nodes'],
      examples: ['how many of {nodes} are there'],
      nouns: ['how many'],
      isUnspoken: true,
      slots: { nodes: { type: 'nodes', isRequired: true } },
      answer: presenceAnswer,
    }),
    commandFrame({
      method: 'status.allow-absence',
      commands: ['node away'],
      examples: ['expect absences of {node} for {time}'],
      verbs: 'expect',
      nouns: ['absence'],
      slots: { node: { type: 'node', isRequired: true }, time: { type: 'duration', isRequired: true } },
      command: ({ node, time }) => ['node', 'away', node, '--for', `${String(Math.ceil(time / MINUTE))}m`],
    }),
    ...Object.entries(RISKS).map(([code, words]) =>
      commandFrame({
        method: 'status.accept',
        commands: ['status accept'],
        examples: [`accept the ${words.replace(/,.*/, '')}`],
        verbs: 'accept, ignore, dismiss, stop reporting, stop warning',
        nouns: [`${words}, ${code.toLowerCase()}`],
        also: 'risk, warning, problem, me, about, having, that, there is, i have',
        command: () => ['status', 'accept', code],
      }),
    ),
  ],
};
