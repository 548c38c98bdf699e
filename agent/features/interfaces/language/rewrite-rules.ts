/**
 * Rewrites that keep the meaning of a request, and that may be combined (rewrite.ts). A pattern covers the whole
 * request, and drops only words that it lists. `APP` and `NODE` stand for a name of that kind with its article.
 */
import { anyOf } from './word-classes.ts';

type Rule = readonly [pattern: string, replacement: string];

const THE = '(?:(?:the|an?|my|our|its|another) )?';
const LIGHT_VERB =
  anyOf(`start, begin, launch, initiate, trigger, kick off, fire off, set off, perform, do, run, execute,
  carry out, force, issue, go ahead with`);
const ACTION = anyOf('restart, reboot, shutdown, update, upgrade, rollback, drain, install, power cycle');
const CAUSE = '(?:have|make|let|tell|get|ask|force|allow|set|i want)';
const WORK = `(?:(?:all|all of|any) )?${THE}(?:new |running )?${anyOf(`apps, services, workloads?, containers, work, tasks, jobs,
  stuff, things, everything, whatever is, whatever runs, what is, what runs`)}(?: running)?`;
const MOVE = anyOf('move, migrate, shift, transfer, relocate, evacuate, offload, drain');
const ELSEWHERE =
  '(?:elsewhere|somewhere else|away|off|off it|(?:over )?(?:to|onto) (?:the )?(?:others|rest|(?:other|another|remaining|a different) (?:nodes?|machines?|ones?)))';
const MESH = `(?:the|my|our|this) (?:home )?${anyOf('server, system, mesh, cluster, setup, homelab')}`;
const UPDATES = `(?:(?:all|the|any|its|their|those|whatever|pending|waiting|latest|available|outstanding|missing|security|system|os|package|apt) )*(?:updates|upgrades|patches|fixes)(?: (?:that )?are (?:pending|waiting|available))?`;
const AUTOMATIC = '(?:auto.?|automatic |automated |unattended )(?:app )?up(?:dat|grad)(?:es?|ing)';
const BY_ITSELF = '(?:automatically|itself|by itself|on its own)';
const BACKUP = `${THE}(?:(?:last|latest|newest|usb|daily|nightly) )?backups?`;
const SCAN = `${THE}(?:(?:new|fresh|full|complete|security|vulnerability|malware|virus) )*(?:scan|audit|(?<=security )(?:sweep|check|checkup|review))`;
const OLD = '(?:old|older|previous|earlier|prior|last working)';
const NEW = '(?:new|newer|newest|latest)';
const FILE = `(${THE}(?:\\S+\\.\\w+|[a-z]+ (?:file|photo|picture|document)))`;
const TRASH = 'the (?:trash|bin|recycle bin|recycling bin|trash can|deleted files)';
export const KIND_OF_APP =
  anyOf(`server, manager, blocker, gallery, player, reader, client, tracker, dashboard, library,
  editor, monitor, downloader, planner, organizer, organiser, viewer`);

const GRAMMAR: readonly Rule[] = [
  // A light verb, with the action as a noun or a gerund.
  [`(?:${LIGHT_VERB}|send) ${THE}(${ACTION}) (?:of|on|for|to) (.+)`, '$1 $2'],
  ['(?:get|have|i want) an? (reboot|restart|shutdown) of (.+)', '$1 $2'],
  ['(?:get|have|time for) (an? (?:\\w+ )?snapshot of APP)(?: taken| made)?', 'take $1'],
  ['(?:fetch|download|pull|get) and (install .+)', '$1'],
  [`(?!do NODE)${LIGHT_VERB} (?:an? )?(APP|NODE) (${ACTION})`, '$2 $1'],
  ['(?:start|begin) (drain|install|restart|reboot|scan|back|roll)n?ing (.+)', '$1 $2'],
  ['(?:start|begin) (updat|upgrad|mov|auto.?updat)ing (.+)', '$1e $2'],
  ['(APP|NODE) (?:needs|could use|could do with) (an? .+)', 'give $1 $2'],
  ['give (APP|NODE) an? (update|upgrade|rollback|scan)', '$2 $1'],
  // A causative.
  [`${CAUSE} (APP|NODE) (?:to )?(restart|reboot|(?<!have NODE )shut down|power off|power down|stop|start)`, '$2 $1'],
  // Words that add nothing.
  ['(?:completely|fully|properly|manually|immediately|finally|go|quick,?|please) (.+)', '$1'],
  ['permanently ((?:remove|delete|uninstall) APP)', '$1'],
  ['temporarily ((?:stop|pause|disable|suspend|shut|turn|switch|take) .+)', '$1'],
  [
    '(.+?),? (?:(?:right )?this (?:minute|second|instant)|right away|immediately|asap|to be sure|going forward|in future)',
    '$1',
  ],
  ['(restart|reboot|patch|scan) (?:the|my) (?:whole|entire) (?:cluster|mesh)', '$1 all nodes'],
  [
    '(.*)\\b(?:(?:whichever|whatever|any|the) apps? (?:that )?(?:are|is) (?:stopped|off|not running)|the stopped app)(?<=^(?:start|resume) .*)',
    '$1all apps',
  ],
  ['backup (.+)', 'back up $1'],
  [
    '((?:delete|remove|erase|restore|undelete|download|get rid of) )(?:that|this) (\\S+\\.\\w+|[a-z]+ (?:file|photo|picture|document))',
    '$1the $2',
  ],
  ['un-(\\w+ .+)', 'un$1'],
  ['(.+) named (.+)', '$1 called $2'],
  ['(?:i|we) would (?:rather|prefer to|prefer) (?:have |run )?(APP on NODE)', 'put $1'],
];

const APPS: readonly Rule[] = [
  ['(?:activate|kick off|power up|reopen|reenable|unsuspend|start running) APP|let APP run', 'start APP'],
  ['(?:quit|exit|end|shut|park|power down) APP|put APP to sleep', 'stop APP'],
  [
    '((?:stop|pause|suspend|disable|shut|turn|switch|take) .*APP(?: off| down| offline)?) for (?:tonight|the (?:weekend|holidays?|day|evening|moment))',
    '$1',
  ],
  [
    'stop APP(?:,| and|,? then|,? and then) start it(?: back up| up)?|(?:hard (?:restart|reboot)|kickstart) APP',
    'restart APP',
  ],
  [`(?:drop|axe|retire|decommission|discard|deinstall|throw away|do away with) APP`, 'uninstall APP'],
  [`(?:remove|delete|uninstall|take|get) APP (?:from|off|off of) (?:${MESH}|my apps)`, 'uninstall APP'],
  // Moving.
  [
    '(?:send|switch|reassign|assign|bring|take|swap|push|hand|rehome|get|move|migrate) APP (?:over |across )?(?:to|onto) NODE',
    'move APP to NODE',
  ],
  [
    `${CAUSE} (?:NODE (?:to )?(?:run|host|take|take over|serve|handle) APP|APP (?:to )?(?:run|live) on NODE)`,
    'move APP to NODE',
  ],
  [
    'APP (?:should be|belongs|needs to be|should move|needs to move|should go) (?:on|to) NODE|(?:change|switch) APP to run on NODE|make NODE the (?:new )?(?:home|host) (?:of|for) APP|(?:run|serve) APP from NODE',
    'move APP to NODE',
  ],
  ['(?:get|take|i want) APP (?:off|off of|away from) NODE', 'move APP off NODE'],
  ['move APP (?:off|off of|away from) NODE,? (?:and )?(?:over )?(?:to|onto) (.+)', 'move APP from NODE to $1'],
  // Updating and going back.
  [
    `(?:grab|download|roll out|apply|load|run|use|give me|get me|i want|upgrade to|update to) ${THE}${NEW} (?:APP(?: version| release| image| update)|(?:version|release|image) (?:of|for) APP)`,
    'update APP',
  ],
  [
    `(?:update|upgrade) APP,? (?:software|to whatever is (?:the )?${NEW}|if (?:needed|necessary|it needs it|there is (?:an update|a ${NEW} (?:version|release|one))))|patch APP`,
    'update APP',
  ],
  [
    '(?:update|upgrade) (?:whatever|whichever|any|all|all the|the) (?:outdated apps|apps (?:that )?(?:are (?:outdated|out of date)|need it|have updates))|(?:install|apply|run) (?:all )?(?:the )?app updates',
    'update all apps',
  ],
  [
    '((?:roll|rollback|revert|downgrade|take|go|step) .*APP.*?) (?:by )?(?:one|1|a) (?:version|step|release|revision)',
    '$1 to the previous version',
  ],
  [
    `(?:use|run|reinstall|install|redeploy|deploy|switch to|i want|give me) ${THE}${OLD} (?:APP (?:version|release)|(?:version|release) of APP)(?: back)?`,
    'roll back APP',
  ],
  [`(?:put|switch|move|set|reset|get) APP (?:back )?(?:on|to|onto) ${THE}${OLD} (?:version|release)`, 'roll back APP'],
  // Automatic updates.
  [
    `(?:put|set|switch|sign up|enrol|opt) APP (?:up |in )?(?:on|to|for|in|into) ${AUTOMATIC}|automate (?:APP updates|${THE}updates (?:of|for) APP)`,
    'auto-update APP',
  ],
  [
    `(?:schedule|start|allow|resume|use|add|configure|i want) ${AUTOMATIC}(?: on)? (?:for|on|of|to) APP`,
    'auto-update APP',
  ],
  [
    `${CAUSE} APP (?:to )?(?:update|upgrade|updated|(?:get|install) (?:its )?(?:updates|new versions)) ${BY_ITSELF}|(?:always )?keep APP (?:on the ${NEW} (?:version|release)|current)`,
    'auto-update APP',
  ],
  [`(?:${AUTOMATIC} (on|off) for APP|APP ${AUTOMATIC} (off))`, 'turn $1$2 automatic updates for APP'],
  [
    `(?:i|we) do not want APP (?:to )?(?:${AUTOMATIC}|updated automatically)(?: any ?more)?`,
    'turn off automatic updates for APP',
  ],
  ['always (keep APP .+)', '$1'],
  [
    `(?:no|pause|cancel|end|suspend|remove|quit|kill) (${THE}(?:APP ${AUTOMATIC}|${AUTOMATIC} (?:for|on|of) APP))`,
    'turn off $1',
  ],
  [
    `(?:take|remove|exclude|opt) APP (?:off|from|out of) ${AUTOMATIC}|(?:make|set|switch) APP (?:updates (?:to )?manual|(?:back )?to manual updates)`,
    'turn off automatic updates for APP',
  ],
  [`do not (?:update APP|let APP update) ${BY_ITSELF} (?:any ?more|any longer)`, 'turn off automatic updates for APP'],
  ['((?:enable|disable|turn on|turn off) (?:automatic|unattended) security updates)', '$1 for the nodes'],
  // Installing. Only a name of the catalogue gives these a plan.
  [
    '(?:set me up with|hook me up with|give me|i want (?:get|run|host|self-host)|self-host|host|spin up an?|stand up|setup|(?:install|get) the (?:latest|newest)(?: version of)?) ([a-z-]+)( on NODE)?',
    'install the app $1$2',
  ],
  ['(?:install|set up) ([a-z-]+) and (?:put|run|host) it on NODE', 'install the app $1 on NODE'],
  [
    '(?:install|set up|create|deploy|add|spin up) (?:an?|my own) (?:new )?(?:([a-z-]+) (?:instance|server)|(?:instance|copy) of ([a-z-]+))( on NODE)?',
    'install the app $1$2$3',
  ],
  [
    '(?:launch|spin up|fire up) ([a-z-]+) on NODE|get ([a-z-]+) (?:up and running|going|set up|installed) on NODE',
    'install the app $1$2 on NODE',
  ],
  [`(?:put|install|get|add|set up) ([a-z-]+) (?:on|onto|to) ${MESH}`, 'install the app $1'],
  [
    `(?:install|add|set up|deploy) (?:the )?([a-z-]+),? (?:(?:as )?(?:the|an?|my|our) )?[a-z]+ ${KIND_OF_APP}( on NODE)?`,
    'install the app $1$2',
  ],
  [
    `(?:install|add|set up|deploy) (?:the|that) (?:([a-z-]+ ${KIND_OF_APP})|([a-z-]+) (?:app|thing))(?: from the catalog(?:ue)?)?( on NODE)?`,
    'install the app for "$1$2"$3',
  ],
  [
    '(?:set up|search for|look for) ([a-z]+ [a-z]+ing)|(?:which|what) apps? (?:(?:would|can|could|lets? me) |(?=block|stream|play|manage))([a-z ]+)',
    'find an app for "$1$2"',
  ],
];

const NODES: readonly Rule[] = [
  [`${MOVE} (?:(?:all |all of )?NODE ${WORK}|${WORK} (?:on|from|off|of) NODE) ${ELSEWHERE}`, 'drain NODE'],
  [`(?:(?:${MOVE}|i want) )?${WORK} (?:off|off of|out of|away from) NODE|${MOVE} ${WORK} from NODE`, 'drain NODE'],
  [
    `(?:(?:i want|let) NODE (?:to )?be|NODE (?:should|must|has to) be|give NODE|(?:put|turn|switch) NODE (?:in|into|to)|class NODE as) ${THE}(?:class )?(edge|server|laptop)(?: class| node)?`,
    'set the class of NODE to $1',
  ],
  [
    '(?:(?:what|which) (?:is the )?)?class (?:is|of|has|does) NODE(?: have)?|is NODE an? edge node',
    'what is the setting class on NODE',
  ],
  [
    '(?:empty out|offload|unload) NODE|(?:empty|clear) NODE (?:out|of (?:its |all )?apps)|(?:mark|flag) NODE (?:as |for )?(?:under |in )?maintenance',
    'drain NODE',
  ],
  [
    `stop (?:scheduling|placing|putting) (?:${WORK} )?on NODE|(?:start|begin|enable|turn on) maintenance(?: mode)? (?:on|for) NODE`,
    'drain NODE',
  ],
  [
    `(?:allow|let|permit) ${WORK} (?:(?:to )?(?:run|go) )?(?:back )?(?:on|onto) NODE|(?:allow|let) NODE (?:to )?(?:run|host|take|accept|have) ${WORK}`,
    'undrain NODE',
  ],
  [
    `(?:lift|undo|remove|clear|stop|end|cancel|exit|leave|disable|turn off) (?:${THE}(?:drain|draining|maintenance)(?: mode)? (?:on|of|for|from) NODE|NODE (?:drain|maintenance)(?: mode)?)`,
    'undrain NODE',
  ],
  [
    '(?:resume scheduling on|re-?enable|reactivate|start using) NODE|(?:make|mark) NODE (?:as )?(?:available|schedulable)(?: for apps)?|(?:return|put|bring) NODE (?:back )?(?:to|in|into) (?:normal (?:service|use|duty)|use|duty|action)',
    'undrain NODE',
  ],
  [
    `(?:install|apply|(?!do any)${LIGHT_VERB}) (?:${UPDATES}|${THE}(?:package|system|os|apt) up(?:date|grade)) (?:on|to|for|across) (.+)`,
    'update the packages on $1',
  ],
  [`(?:install|apply) ${UPDATES} everywhere`, 'update the packages on all nodes'],
  [`(?:give|install|apply) NODE ${UPDATES}|patch up NODE|patch NODE up`, 'update the packages on NODE'],
  [`(?:${LIGHT_VERB}|repeat|rerun|i want|time for) ${SCAN}((?: (?:on|of|for|across) .+)?)`, 'run a security scan$1'],
  ['(?:clear|empty|ready|free up) NODE for (?:maintenance|repairs?)|stop using NODE for apps', 'drain NODE'],
  [`(?:get|put|pull|download and install) ${UPDATES} (?:on|onto) NODE`, 'update the packages on NODE'],
  ['(?:update|upgrade|patch) (?:linux|debian) on (.+)', 'update the packages on $1'],
  [
    'NODE can (?:go|come) back (?:in|into|to) (?:service|work|rotation|use)|(?:re)?open NODE (?:up )?(?:for|to) (?:apps|work)',
    'undrain NODE',
  ],
  ['re-?scan (.+)', 'scan $1'],
];

const DATA: readonly Rule[] = [
  [
    `(?:(?!do backup)${LIGHT_VERB}|retry|rerun|redo|repeat|refresh|update|save) ${THE}(?:(?:new|fresh|full|complete|daily|nightly|usb|tonight|today) )*back.?up(?: job| run)?(?: early)?|get ${THE}backup (?:going|started|done|running)`,
    'back up now',
  ],
  [`(?:${LIGHT_VERB}|make|take|create) ${THE}(?:new |fresh )?backup of (.+)`, 'back up $1'],
  [`(?:${LIGHT_VERB}|make|take|create) (?:an? )?APP backup`, 'back up APP'],
  [
    `(?:check|see|confirm|test|verify|make sure|prove|find out) (?:that |if |whether )?(?:${BACKUP} (?:\\w+ly |still |will |would |can )*(?:restores?|be restored|(?:is|are) restorable)|(?:i|we) can (?:\\w+ly )?restore (?:from )?${BACKUP})(?: ok| correctly)?`,
    'test the backup',
  ],
  [
    `(?:test|practice|practise|simulate|rehearse) (?:restoring|${THE}(?:restore|recovery))(?: (?:from |of )?${BACKUP})?|check (?:${BACKUP} integrity|the integrity of ${BACKUP})`,
    'test the backup',
  ],
  [
    `(?:${LIGHT_VERB}|try) ${THE}(?:(?:test|trial|practice|mock) restore|(?:(?:backup|restore|recovery|disaster|fire) )+(?:drill|test|rehearsal|verification))(?: (?:of|on|for|from) (?:APP|${BACKUP}))?`,
    'test the backup',
  ],
  [
    `(?:toss|toss out|wipe|ditch|scrap|dump|dispose of) ${FILE}|(?:toss|chuck) ${FILE} (?:out|away)|send ${FILE} to ${TRASH}`,
    'delete $1$2$3',
  ],
  [
    `(?:untrash|unremove|reinstate|salvage|(?:reverse|cancel|undo) the (?:deletion|removal) of|(?:retrieve|fetch) the deleted) (?!APP|NODE)(.+)`,
    'undelete $1',
  ],
  [
    `(?:rescue|restore|recover|retrieve|fetch|bring|bring back|dig|move) (?!APP|NODE)(.+?) (?:back )?(?:from|out of) ${TRASH}`,
    'undelete $1',
  ],
  [`(?:use|load|apply) ${THE}(last|latest|newest|previous) snapshot (?:for|of) APP`, 'restore APP to its $1 snapshot'],
  [`((?:delete|remove|erase) ${FILE}) from (?:(?:the |my )?(?:storage|files)|${MESH})`, '$1'],
  [
    `back (?:things|stuff|it all|${MESH}) up|back up (?:things|the lot|to (?:the|my) (?:usb|backup|external) (?:disk|drive)|${MESH})`,
    'back up now',
  ],
  [`restor(?:e|ing) (?:from )?${BACKUP} as a (?:test|drill)`, 'test the backup'],
  [`give ${BACKUP} a (?:test|test run|drill)|(?:try )?out (?:a restore|${BACKUP})`, 'test the backup'],
  [
    '((?:restore|recover|undelete|bring back|get back) (?:the|my) (?!files?\\b)\\S+(?: file)?) (?:that )?(?:i|we) (?:just |accidentally )?(?:deleted|removed|threw away)(?: yesterday| earlier| today| this morning| last \\w+)?',
    '$1',
  ],
  // The mesh chooses the standbys, so these get their state.
  [
    '(?:keep|add|make|create|set up|i want) (?:an?|another|one|\\d) (?:more |extra |second )?(?:standbys?|(?:standby|spare) (?:copy|copies|replicas?)) (?:of|for|to) APP(?: volume| data)?(?: on NODE)?|keep (?:a copy|\\d copies) of APP (?:data|volume)(?: on NODE)?|set APP standbys to \\d',
    'standbys of APP',
  ],
];

const QUESTIONS: readonly Rule[] = [
  [`((?:is|how is|what is wrong with|status of) )${MESH}(.*)`, '$1the mesh$2'],
  [
    'sum up (?:the state of )?(?:things|everything)|are we in the clear|what is the (?:most \\w+|biggest|worst|main) (?:problem|issue)',
    'is everything ok',
  ],
  ['are the (?:other|remaining) \\d(?: nodes)? (.+)', 'are all nodes $1'],
  ['(?:did|has) NODE (?:ever )?(?:reconnect|rejoin|return|reappear)(?:ed)?(?: yet)?', 'is NODE dead'],
  ['(?:is there )?anything new (.+)', 'what happened $1'],
  ['(.*)\\bknown (vulnerabilit.+|security .+|problems.*|issues.*)', '$1$2'],
  ['(?:does )?anything needs? (?:looking at|fixing|doing|a look)', 'is everything ok'],
  ['how (?:is|has) (?:everything|it|the mesh) been (.+)', 'what happened $1'],
  [
    'is (?!APP|NODE)(.+?) (?:still )?in (?:the |my )?[a-z]+(?: folder)?(?<!backups?|catalog|catalogue)',
    'where is $1 stored',
  ],
  [
    'is (?:it (?:still )?possible|there (?:a|any) way) to (?:(?:recover|restore|undelete) (?!APP)(.+)|get (?!APP)(.+) back)',
    'is $1$2 recoverable',
  ],
  ['(?:what|which) (?:disk|drive) (?:is|holds|has) APP (?:volume|data)(?: on)?', 'where is the data of APP'],
  ['what (?:is|have i) (?:deployed|placed|put|got) on NODE', 'what is running on NODE'],
  ['(?:what|which) (?:other )?apps (?:can|could) be added', 'search the catalogue'],
  ['what (?:kind|sort|type) of (?:app|thing|software) is ([a-z-]+)', 'describe the app $1'],
  ['(?:which|what) (?:nodes?|machines?) can not (?:be reached|(?:i|you|we) reach)', 'which nodes are offline'],
  ['why (?:is there|do i (?:have|get|see)) an? (?:warning|problem)', 'what is wrong'],
  ['(?:(?:are there |were there )?any |show |list )?(?:recent|latest) changes', 'what changed'],
  ['(?:recently|last) deleted(?: files)?', 'which files were deleted'],
  ['where are (?:the|my) (?!APP|NODE)([a-z]+)(?: kept| stored| saved)?', 'list the $1 folder'],
  ['open (?:up )?(APP logs?|the logs? (?:of|for) APP)', 'show $1'],
  ['is there an? ([a-z]+)(blocker|manager|server)', 'find an app for "$1 $2"'],
  [
    `(?:which|what) apps (?:do not|are not) (?:have |on |set to )?(?:${AUTOMATIC}|updated? automatically)`,
    'show the automatic updates',
  ],
  ['(?:do (?:i|we) need to do|is there) any maintenance(?: to do| due)?', 'is everything ok'],
  ['((?:was|is|did) .+) (?:on purpose|deliberately|intentionally|by accident)', '$1'],
  [
    '(?:do (?:i|we) have|are there|have (?:i|we) got) any (?!APP|NODE)([a-z]+)(?: stored| saved)?',
    'list the $1 folder',
  ],
  ['can (?:i|we) still (?:get (?!APP)(.+) back|(?:recover|restore|undelete) (?!APP)(.+))', 'is $1$2 recoverable'],
  ['(?:is there|do you have|got) an? ([a-z ]+) (?:alternative|replacement|clone)', 'find an app for "$1"'],
  ['is ([a-z-]+) in the (?:store|shop)', 'describe the app $1'],
  [`${AUTOMATIC} (?:status|settings?|schedule)((?: (?:of|for) APP)?)`, 'show the automatic updates$1'],
  ['(?:tell me|explain) what ([a-z-]+) (?:is|does)', 'describe the app $1'],
  ['(?:any|list the|show me) (password|media|music|photo|video|git|ad.?blocking) apps', 'find an app for "$1"'],
  ['is NODE swapping', 'memory of NODE'],
  [
    '(?:did|has) (?:some|any)(?:one|body) (?:remove|delete|erase)d? (?:a file|any files|files)',
    'which files were deleted',
  ],
  ['why (?:can not i|can i not) (?:find|see) (?!APP|NODE)(.+)', 'where is $1'],
  ['what is (\\d{4,5})(?: for)?', 'which app uses port $1'],
  [
    '(?:is|does) APP (?:still )?(?:on|use|using|(?:run|listen)\\w* on) (?:port )?\\d+(?: or (?:port )?\\d+)?',
    'what port does APP use',
  ],
  ['what changed in the (?:last|latest) APP (?:update|upgrade|deploy)', 'history of APP'],
  ['what (?:else )?(?:can|could) (?:i|we) (?:put|add|run|host|get)(?: on)?(?: here| this)?', 'search the catalogue'],
  ['(?:details|info|information|more) (?:on|about|for) ([a-z-]+)', 'describe the app $1'],
  ['(?:which|what) apps are not (?:in|part of|included in|covered by) the backups?', 'which apps are backed up'],
];

export const REWRITE_RULES: readonly Rule[] = [...GRAMMAR, ...APPS, ...NODES, ...DATA, ...QUESTIONS];
