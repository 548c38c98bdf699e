/**
 * How people word requests, for a recogniser's language model. Unlike the templates of the speech grammar, these only
 * make word orders likely, so they may be broad, and not each of their sentences needs a plan.
 */

const NODE = '(the {node}|[the|my] {node})';
const APP = '(the {servicesservice}|{servicesservice}|[the|my] {servicesservice} [app|service|server])';
const WORKFLOW = 'the [last] {workflowsworkflow} [workflow|job]';
const POOL = '({poolspool}|the {poolspool} (pool|queue))';
const MACHINE = '(node|machine|pi|one|computer|device|server)';
const MACHINES = '(nodes|machines|pis|computers|devices|servers)';
const THINGS = `(${MACHINES}|apps|services|backups|disks|files|volumes|workflows|jobs|plugins|containers)`;
const ITEMS = `(${THINGS}|alerts|updates|errors|warnings|problems|logs|tasks|settings|schedules|models|pools|snapshots|secrets|requests|approvals|events|catalogues|addresses|versions|temperatures)`;
const WHOLE = '(everything|(the|my) (mesh|network|system|cluster|store|storage|data|backup|wifi))';
const WELL =
  '(okay|all right|fine|healthy|working [properly]|running|up [and running]|online|alive|reachable|good|doing okay|up to date)';
const UNWELL =
  '(down|offline|broken|failing|stopped|slow|stuck|unhealthy|not (running|working|responding)|out of date)';
const RESOURCE = '([disk] space|storage|room|memory|ram|disk|cpu)';
const STRAINED = `([too|getting|running] (hot|warm)|overheating|busy|overloaded|idle|[almost|nearly|getting] full|filling up|([running] low on|running out of|short of) ${RESOURCE})`;
const MEASURE = `(status|health|[cpu] temperature|[cpu] load|uptime|${RESOURCE} [usage|use]|free (space|memory)|[ip] address|ip|[kernel] version|(network|wifi) settings|logs)`;
const TROUBLE =
  '(alerts|alarms|problems|issues|errors|warnings|outages|crashes|failures|failed ([ssh] logins|jobs|services|backups)|security (problems|issues))';
const WHAT_IS = "(what is|what's)";
const HOW_IS = "(how is|how's)";
const SHOW =
  "([please|can you|could you] (show [me]|list|tell me [about]|give me|check [on]|read [me|out])|(let me|can i|i want to|i'd like to) (see|know))";
const WHETHER = '([can you] (tell me|check|see)|do you know|i want to know) (if|whether)';
const ON = `(on|of|for) (${NODE}|(all [the]|the|my) ${MACHINES}|(each|every) ${MACHINE})`;
/** An optional word for the present at the end of a question. Each empty choice makes the words less likely. */
const NOW = '[|||right now|now|today|at the moment|please]';
const PAST = '({range}|lately|last week|this month|over the weekend|while i was away)';
const ANY = '(are there any|any|do (i|we) have any|have (i|we) got any)';

const STATE = [
  `is ${WHOLE} [still] (${WELL}|${UNWELL}|safe|secure|in order) ${NOW}`,
  `is ${NODE} [still|back] (${WELL}|${UNWELL}|on|connected) ${NOW}`,
  `is ${APP} [still|back] (${WELL}|${UNWELL}) ${NOW}`,
  `is (${NODE}|anything|any ${MACHINE}|(any|the [{node}]) disk) ${STRAINED}`,
  `are (all [of] (the|my)|all|the|my) ${THINGS} [still] (${WELL}|safe|in sync|backed up)`,
  `are (any [of (the|my)]|the|my) ${THINGS} (${UNWELL}|${STRAINED})`,
  `(am i|are we) (running (out of|low on) ${RESOURCE}|up to date|under attack|on the latest version)`,
  `is [there] (anything|something) (${UNWELL}|wrong [with (${NODE}|${APP})]|new|unusual|suspicious|i (should|need to) (know [about]|do|worry about)|to (approve|update))`,
  `(does anything need|what needs) [my] (attention|fixing|updating|approval)`,
  `${HOW_IS} (${WHOLE}|${NODE}|${APP}|${POOL}|it) [doing|going|looking] ${NOW}`,
  `how are (things|we|(the|my) ${THINGS}) [doing|going|looking] ${NOW}`,
  `${WHAT_IS} (wrong|going on|happening|the (matter|problem)|up|broken|down|new) [with (${NODE}|${APP})]`,
  `why is (${NODE}|${APP}|${WHOLE}) (${UNWELL}|so (slow|hot|busy))`,
  `(which [of (the|my)]|what|how many) ${THINGS} are (${WELL}|${UNWELL}|${STRAINED}|there|in the mesh)`,
  `${WHETHER} ((${NODE}|${APP}|${WHOLE}|anything) is|(the|my) ${THINGS} are) (${WELL}|${UNWELL})`,
  `(give me|i'd like|i want|can i have) (a [quick] (summary|status [report|update]|health (check|report))|an overview) [of the mesh]`,
  `${ANY} [new|active|open|critical] ${TROUBLE} [${ON}|${PAST}|right now]`,
];
const MEASURES = [
  `(${WHAT_IS}|${HOW_IS}|${SHOW}) the [current] ${MEASURE} [[like] ${ON}|in the {node}|(of|for) ${APP}]`,
  `(${WHAT_IS}|${SHOW}) the {node} ${MEASURE}`,
  `how (hot|warm|cold|busy|loaded|full|big) (is (${NODE} [disk]|it in the {node}|the (disk|drive|cpu|card) ${ON}|the (store|storage|backup [disk]))|are (the|my) ${THINGS}) ${NOW}`,
  `how much [free] ${RESOURCE} (is [there] [left|free|used|available|in use]|do (i|we) have [left]) [${ON}|in the store]`,
  `how much [free] ${RESOURCE} (does (${NODE}|${APP}) (have [left|free]|use)|is (${NODE}|${APP}) using|has ${NODE} got)`,
  `((does ${NODE}|do (i|we)) have|is there) enough [free] ${RESOURCE} [left] [on ${NODE}]`,
  `(which|what) (${MACHINE}|app|disk) (is [the] ({superlative}|warmest|slowest|leader)|is (${UNWELL}|${STRAINED}|working hardest)|(has|uses|is using) the (most|least|highest|lowest) ([free] ${RESOURCE}|load|temperature))`,
  `${WHAT_IS} (running|(using|eating|taking up) [all] [the] [most] ${RESOURCE}) [on ${NODE}]`,
  `how long has (${NODE}|${APP}) been (up|running|on|down|offline)`,
  `(what|which) (version [of (robonet|${APP})]|kernel|operating system) (is (${NODE} (running|on)|installed|running|this)|(am i|are we) (running|on)|does ${NODE} (run|have)|do (i|we) have)`,
  `(what|which) (ports are open|processes are running) on ${NODE}`,
];
const LISTS = [
  `${SHOW} (the|my|all [the|my]|a list of [the|my]) [||recent|latest|running|failed|current|installed|pending] ${ITEMS} [${ON}|from ${PAST}|please]`,
  `(what|which|how many) ${ITEMS} (do (i|we) have [installed]|have (i|we) got|are (there|installed|running|available|scheduled|waiting) [on ${NODE}]|are on ${NODE}|[have] failed)`,
  `(${SHOW}|what are) the [latest|recent] ((logs|log|errors|history|snapshots) (of|for|from) ${APP}|{servicesservice} (logs|log))`,
  `(where (is ${APP} [running]|does ${APP} (run|live))|(which|what) ${MACHINE} (is ${APP} [running] on|(runs|is running|hosts) ${APP}))`,
  `(how|where) (do|can) i (reach|open|find|get to) ${APP}`,
  `how many (jobs are (left|waiting|queued|running) [in ${POOL}]|copies of (my (files|data)|${APP}) are there|files are (stored|in the store))`,
  `(who is|who's) (the leader|in charge|online|offline|an admin|leading [the mesh])`,
  `who (has access [to the mesh]|can (log in|sign in|approve)|are the (admins|operators|users)|(changed|restarted|stopped|rebooted) (${NODE}|${APP}|the settings))`,
  `(is (anything|anyone|something)|${WHAT_IS}|${ANY} requests) (waiting [for (me|[my] approval)|to join]|pending|scheduled [for] [tonight|today])`,
  `do i (need|have) to (do|approve|update) (anything|something)`,
];
const HISTORY = [
  `what ([has] (happened|changed|failed)|went wrong|broke) [(to|on) (${NODE}|${APP})] [${PAST}]`,
  `did (anything|something|any ${THINGS}|${NODE}|${APP}) (happen|fail|crash|break|change|restart|reboot|go (wrong|down|offline)) [${PAST}]`,
  `has (anything|${NODE}|${APP}) (happened|failed|crashed|changed|restarted|gone (wrong|down|offline)|been (down|offline|updated|backed up)) [${PAST}]`,
  `(were there|have there been) any ${TROUBLE} [${PAST}]`,
  `when (did (${NODE}|${APP}) [last] (restart|reboot|crash|start|go (down|offline))|was (${NODE}|${APP}|my data) [last] (updated|restarted|rebooted|backed up|online|seen))`,
  `(how (hot|warm|busy) was ${NODE}|(what|how) was the ${MEASURE} ${ON}) ${PAST}`,
  `[when|why] did (${WORKFLOW}|(the [last]|my|last night's) (backup|backups|update|updates)) [last] (run|work|finish|succeed|fail|go (through|well|okay)) [${PAST}]`,
  `(when (was|is)|when's|how old is|was) (the|my) (last|latest|next|most recent) (backup|update) [||successful|due]`,
  `(is (${APP}|everything|my data) [being] backed up|do (i|we) have a [recent] backup [of ${APP}]|when did (i|we) last back up|where are my backups)`,
  `(has (anyone|anybody|someone) (tried|been trying)|did (anyone|anybody|someone) try) to (log|break) in [(to|on) ${NODE}]`,
];
const UPKEEP = [
  `(${ANY}|are there|check for) [new|pending|system|security|app|robonet] (updates|new versions) [available|waiting|pending|to install] [(for|of) (${NODE}|${APP}|(the|my) apps|robonet)]`,
  `is there (an update|a (new|newer) [robonet] (version|release)) [(of|for) (robonet|${APP})] [available]`,
  `(does (${NODE}|${APP}|robonet)|(do (any|the|my)|which) ${THINGS}) (need (updates|updating|an update)|have updates|update (automatically|itself))`,
  `(are (automatic|auto) updates|is auto update) ([turned|switched] (on|off)|enabled) [for (${APP}|the system)]`,
  `(is|has) the [robonet] update (finished|done|still running)`,
  `(what|which) (wifi [network]|network|[ip] address|ip) (is ${NODE} (on|using|connected to)|does ${NODE} (use|have|know))`,
  `(is ${NODE} (on|using|connected to) [the] wifi|does ${NODE} have a (fixed|static) (address|ip))`,
];
const ASK = "[|please|(can|could|would) you [please]|i (want|need) to|i'd like to]";
/**
 * Common orders, repeated here to make them likelier. In the speech grammar, each is only as likely as the rarest
 * order.
 */
const COMMON_ORDERS = [
  ...['reboot', 'restart', 'shut down', '(turn|power|switch) off', 'update [the (system|packages) on]'].map(
    (verb) => `${ASK} ${verb} ${NODE} [|now|please]`,
  ),
  `${ASK} (restart|stop|roll back) ${APP} [|now|please]`,
  `${ASK} (run|start|cancel) ${WORKFLOW} [now]`,
  `${ASK} (turn (on|off) automatic updates|update robonet|install the updates|refresh the [app] catalogue)`,
];
/**
 * Orders that voice control cannot run. They are listed so that the recogniser does not mistake them for similar orders
 * that it can run.
 */
const UNSPOKEN_ORDERS = [
  `[please|can you] (start|update|upgrade|install|uninstall|publish) ${APP} [again]`,
  `(turn on|switch on|wake up|start) ${NODE}`,
  `(connect ${NODE} to (the|a new|another) wifi|(change the wifi [password]|add a [new] wifi network) [(on|to) ${NODE}])`,
];

export const PHRASINGS: readonly string[] = [
  ...STATE,
  ...MEASURES,
  ...LISTS,
  ...HISTORY,
  ...UPKEEP,
  ...COMMON_ORDERS,
  ...UNSPOKEN_ORDERS,
];
