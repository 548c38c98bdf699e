/** Queries about a machine's hardware and state. */
import { SECOND } from '#core/time/time.ts';
import { phrases, type Question } from './question.ts';

export const MACHINE_QUESTIONS = [
  {
    name: 'inventory',
    summary: 'hardware, operating system and agent version',
    needs: 'only the agent',
    columns: [
      { name: 'model', unit: 'text', text: 'the model name of the board or machine' },
      { name: 'arch', unit: 'text', text: '`arm64`, `x64`' },
      { name: 'cores', unit: 'count', text: 'processors' },
      { name: 'memory', unit: 'bytes', text: 'total size' },
      { name: 'os', unit: 'text', text: 'system' },
      { name: 'kernel', unit: 'text', text: 'its release' },
      { name: 'agent', unit: 'text', text: 'version of the agent' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns:
        phrases(`inventory, hardware, hw, kernel, agent, model, version, os, operating system, distro, distribution, linux, spec, specification, architecture,
        arch, 64 bit, 32 bit, 64-bit, 32-bit, build, platform, board type, system info, system information, release, kind of, type of, robonet version, version of robonet`),
      columns: { cores: phrases('core, cpus, processors, cpu count, core count') },
      implied: phrases('info, information, details, describe'),
    },
  },
  {
    name: 'health',
    summary: 'current health problems',
    needs: 'only the agent',
    columns: [
      { name: 'condition', unit: 'text', text: '`hot`, `under-voltage`, …; no row if healthy', isSubject: true },
      { name: 'severity', unit: 'text', text: '`notice`, `warning`, `critical`' },
      { name: 'cause', unit: 'text', text: 'a description, with the value' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: phrases(
        'health, health check, healthcheck, checkup, check up, diagnostics, diagnose, sanity check, power problem, power issue, power supply problem, power warning, voltage warning, undervoltage warning, under-voltage warning, throttled, throttling, undervoltage, under-voltage, under voltage',
      ),
      generic:
        phrases(`status, state, condition, wrong, went wrong, gone wrong, should be aware of, should worry about, should be worried about, problem, issue, trouble, ok, okay, healthy, fine, alright, all right, good, well, normal, working properly, happy,
        broken, going on, the matter, worry about, worried about, should know, should know about, need to know about, smoothly, behaving, shape, amiss, operational, functioning, stable, concern, fault, green, in order, hunky dory, peachy, dandy, worry, red flag`),
      adjectives: [
        {
          says: phrases(`unhealthy, in trouble, sick, have problem, has problem, with problem, having problem, have issue, has issue, with issue, having issue,
            having trouble, need attention, need my attention, playing up, complaining, acting up, misbehaving, unwell, unhappy`),
          column: 'condition',
          is: 'exists',
          value: 0,
        },
      ],
      implied: phrases(
        'check, checking, check on, check in on, check up on, tell me about, how is, how are, how about, overview, summary, stats, statistics, things, holding up, coping, faring, feeling, what is up, what is up with, rundown, situation, news, lowdown, sitrep, status report, status update, update on, getting on, getting along',
      ),
    },
  },
  {
    name: 'temperature',
    summary: 'CPU temperature',
    needs: 'a sensor; without one the value is empty',
    columns: [{ name: 'temperature', unit: 'celsius', text: 'the hottest sensor; empty without one' }],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: phrases('temperature, temp, heat, thermal, warmth, how many degrees'),
      adjectives: [
        {
          says: phrases(
            'hot, overheating, overheated, overheat, overheats, warm, heating up, toasty, cooking, boiling, burning up, roasting, melting, on fire',
          ),
          column: 'temperature',
          is: '>=',
          value: 70,
        },
        { says: phrases('cool, cold'), column: 'temperature', is: '<=', value: 40 },
      ],
      most: phrases('hottest, warmest'),
      least: phrases('coolest, coldest'),
      measure: 'temperature',
      above: phrases('hotter, warmer'),
      below: phrases('cooler, colder'),
    },
  },
] as const satisfies readonly Question[];
