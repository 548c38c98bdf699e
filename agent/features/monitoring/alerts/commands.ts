/** The alerts commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';

const unknown = [EXIT.badInput, 'no such alert, rule or silence'] as const;

const FILE_FORMAT = `The file replaces all earlier custom rules and receivers:

  receivers:
    - ntfy: https://ntfy.sh/my-topic
    - webhook: http://nas:8080/hook
      secret: hook-token        # sent as a bearer token
      severity: critical        # the lowest that it receives
    - command: logger "$ALERT_SUMMARY"
      on: nas
    - discord: https://discord.com/api/webhooks/ID/TOKEN
    - slack: https://hooks.slack.com/services/T/B/TOKEN
    - gotify: https://gotify.example.org
      secret: gotify-token
    - telegram: -1001234567890  # the chat
      secret: bot-token
    - email: me@example.org
      server: smtp://me@mail.example.org:587
      secret: mail-password
  heartbeat: https://example.org/ping/ID   # requested every minute
  rules:
    - name: stuck
      problem: BACKGROUND_FAILING   # any code of \`robonet status --json\`
    - name: busy
      when: cpu > 90            # any metric of \`robonet metrics\`
      for: 10m                  # default: 1m
      severity: warning
      on: [attic]
      summary: High CPU load
  disable: [heat]
  repeat: 4h`;

const verbs: readonly VerbSpec[] = [
  {
    name: 'acknowledge',
    summary: 'stop the repeated notifications of an active alert',
    arguments: [{ form: '<alert>', text: "the alert's ID, or the name of its rule" }],
    options: [dryRunOption],
    examples: [['robonet alerts acknowledge node-down', 'until it resolves or another node joins it']],
    exits: [unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).acknowledge,
      (invocation) => ({ alert: invocation.argument(0) ?? '' }),
      { document: 'alert' },
    ),
  },
  {
    name: 'silence',
    summary: 'send nothing about a rule or a node for some time',
    arguments: [{ form: '[rule]', text: 'default: all rules' }],
    options: [
      { flags: '--on <node>', text: 'only this node', complete: nodeNames },
      { flags: '--for <duration>', text: 'how long (default: 1h)', parse: parseDuration },
      dryRunOption,
    ],
    examples: [['robonet alerts silence --on attic --for 2h', 'during maintenance']],
    exits: [unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).silence,
      (invocation) => {
        const forMs = invocation.number('for') ?? HOUR;
        if (forMs < MINUTE || forMs > 365 * DAY)
          throw new Fault(ERROR_CODE.invalidCommandLine, '--for must be between 1m and 365d');
        return { rule: invocation.argument(0), node: invocation.text('on'), forMs };
      },
      {
        document: 'alert-silence',
        print: ({ result }, { output }) => result && output.line(`End it with: robonet alerts unsilence ${result.id}`),
      },
    ),
  },
  {
    name: 'unsilence',
    summary: 'end a silence',
    arguments: [{ form: '<id>', text: 'as listed by `robonet alerts`' }],
    options: [dryRunOption],
    examples: [['robonet alerts unsilence 3fa85f64', 'alerts that still fire are sent']],
    exits: [unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).unsilence,
      (invocation) => ({ id: invocation.argument(0) ?? '' }),
      { document: 'alert-silence' },
    ),
  },
  {
    name: 'rules',
    summary: 'show the rules and receivers in effect',
    options: [{ flags: '--source', text: 'print the file that was last applied' }],
    examples: [['robonet alerts rules --source > alerts.yaml', 'to edit it']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./rules-command.ts')).showRules(invocation, context),
  },
  {
    name: 'apply',
    summary: 'set the rules and receivers from a YAML file',
    description: FILE_FORMAT,
    arguments: [{ form: '<file>', text: 'a YAML file, or - for standard input' }],
    options: [dryRunOption],
    examples: [['robonet alerts apply alerts.yaml', 'for the whole mesh']],
    exits: [[EXIT.badInput, 'the file has a mistake'], agentSilent],
    run: async (invocation, context) => (await import('./rules-command.ts')).applyFile(invocation, context),
  },
  {
    name: 'restore',
    summary: 'bring back the rules and receivers that the current ones replaced',
    options: [dryRunOption],
    examples: [['robonet alerts restore --dry-run', 'show them first']],
    exits: [[EXIT.badInput, 'this node has no earlier rules'], agentSilent],
    run: async (invocation, context) => (await import('./rules-command.ts')).takeOver('restore', invocation, context),
  },
  {
    name: 'adopt',
    summary: 'take over the rules and receivers, for example after their author was revoked',
    options: [dryRunOption],
    examples: [['robonet alerts adopt', 'after their author was revoked']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./rules-command.ts')).takeOver('adopt', invocation, context),
  },
  {
    name: 'test',
    summary: 'send a test notification to all receivers',
    examples: [['robonet alerts test', 'after changing a receiver']],
    exits: [[EXIT.failed, 'a receiver did not accept it, or there is none'], agentSilent],
    run: async (invocation, context) => (await import('./rules-command.ts')).testReceivers(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'alerts',
        summary: 'show active alerts, and set when and where notifications are sent',
        options: [
          { flags: '--all', text: 'also resolved alerts and notifications' },
          { flags: '-f, --follow', text: 'keep printing changes', conflicts: ['all'] },
        ],
        examples: [['robonet alerts', 'firing alerts and silences']],
        exits: [agentSilent],
        verbs,
        run: async (invocation, context) => (await import('./alerts-command.ts')).showAlerts(invocation, context),
      },
    ],
  },
];
