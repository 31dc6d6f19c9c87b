// The grammar of .plan files for editors, generated from grammar/planc_grammar/plan.lark:
//   python -m planc_grammar.editors

/** Entries separated by newlines. src/scanner.c decides which newlines separate. */
const items = ($, entry) => optional(seq(entry, repeat(seq($._newline, entry))));

const list = (entry) => seq(entry, repeat(seq(',', entry)));

/** The content of a string. */
const inside = ($, content, quote) =>
  seq(repeat(choice(content, $.escape, $.interpolation)), token.immediate(quote));

module.exports = grammar({
  name: 'plan',

  word: $ => $._word,

  extras: $ => [/\s/, $.comment],

  // '{' is listed only so that the scanner knows where a block can start, and _after_keyword so
  // that it knows when the last word may be a keyword instead of a name.
  externals: $ => [
    $._newline, $._row, $.quantity, $.percentile, '{',
    $._measure_end, $._node_comma, $._after_keyword, $._error_sentinel,
  ],

  // Where two expressions adjoin, a space tells planc whether a bracket or a sign continues the
  // first. This parser tries both, and keeps the reading with which the line is complete.
  conflicts: $ => [
    [$.exec_call, $.soft_name],
    [$.keys],
    [$._rate_load_setting, $.soft_name],
    [$.python_call, $.soft_name],
    [$.client_token, $.soft_name],
    [$._intersection, $._binary_sum],
    [$._binary_intersection, $._binary_sum],
    [$._signed, $._function_call_postfix],
    [$._signed, $._index_postfix, $.slice],
    [$.expect_reached, $.soft_name],
    [$._population, $._function_call_postfix],
    [$._population, $._index_postfix, $.slice],
    [$.range_of, $._binary_sum],
    [$.spread, $._binary_sum],
    [$.forwarding, $.status_word],
    [$.each_of, $.soft_name],
    [$.zone_of, $.soft_name],
    [$.count_group, $.quantifier_call],
    [$.operation, $._atom],
    // So does the word after the first one of a measure.
    [$.measured, $.soft_name],
  ],

  rules: {
    file: $ => optional(seq($._item, repeat(seq($._newline, $._item)))),

    _item: $ => choice(
      $._header,
      $.use,
      $.let,
      $.service,
      $.extend,
      $.cluster,
      $.client,
      $.workload,
      $.fault_declaration,
      $.steps_declaration,
      $.mock,
      $.machine,
      $.schedule,
      $.scenario,
      $.allow,
    ),

    _header: $ => choice(
      $.plan_header,
      $.library_header,
    ),

    plan_header: $ => seq('plan', $.text, repeat($.for_each), optional(seq('{', items($, $._header_item), '}'))),

    library_header: $ => seq('library', $.text),

    _header_item: $ => choice(
      $.setting_owner,
      $.setting_about,
      $.setting_severity,
      $.setting_seed,
      $.setting_simulator,
      $.setting_stress,
      $.ids_tags,
    ),

    setting_owner: $ => seq('owner', $.text),

    setting_about: $ => seq('about', $.text),

    setting_severity: $ => seq('severity', $.name),

    setting_seed: $ => seq('seed', $._expr),

    setting_simulator: $ => seq('simulator', $._expr),

    setting_stress: $ => seq('stress', $.name),

    ids_tags: $ => seq('tags', $.ids),

    use: $ => seq('use', $.text, optional(seq('with', $.texts)), optional(seq('profiles', $.ids)), optional(seq('without', $.ids)), optional(seq('as', $.name))),

    texts: $ => list($.text),

    let: $ => seq('let', $._pattern, '=', choice($._expr, $.bare_tuple, $._asking, $._qualified_call)),

    bare_tuple: $ => seq($._expr, repeat1(seq(',', $._expr))),

    allow: $ => seq('allow', $.id, optional(seq('of', $.name)), optional(seq('on', $.plain)), $.text),

    service: $ => seq('service', $.name, '{', items($, $._service_item), '}'),

    _service_item: $ => choice(
      $.setting_command,
      $.setting_python,
      $.setting_cwd,
      $.setting_user,
      $.setting_setup,
      $.setting_setup_once,
      $.setting_setup_always,
      $.setting_build_command,
      $.setting_sandbox,
      $.setting_image,
      $.setting_build,
      $.setting_dockerfile,
      $.setting_target,
      $.setting_arg,
      $.setting_entrypoint,
      alias($._setting_env_service_item, $.setting_env),
      $.setting_env_from,
      $.file_of_text,
      $.file_of_project,
      $.setting_param,
      $.ports,
      $.needs_binary,
      $.needs_module,
      $.ready,
      $.status,
      $.role,
      $.metrics,
      $.stop_policy,
      $.setting_mortal,
      alias($._setting_args_service_item, $.setting_args),
      $.setting_args_once,
      $.setting_start_one_by_one,
      $.job,
      $.restart_policy,
      $.tolerates,
      $.plant,
      $.hook,
      $.hook_with_undo,
      $.after_ready,
    ),

    setting_command: $ => seq('command', $._expr),

    setting_python: $ => seq('python', $.text),

    setting_cwd: $ => seq('cwd', $._expr),

    setting_user: $ => seq('user', $._expr),

    setting_setup: $ => seq('setup', $._expr),

    setting_setup_once: $ => seq('setup', 'once', $._expr),

    setting_setup_always: $ => seq('setup', 'always', $._expr),

    setting_build_command: $ => seq('build', 'command', $._expr),

    setting_sandbox: $ => 'sandbox',

    setting_image: $ => seq('image', $._expr),

    setting_build: $ => seq('build', $.text),

    setting_dockerfile: $ => seq('dockerfile', $.text),

    setting_target: $ => seq('target', $._expr),

    setting_arg: $ => seq('arg', $.name, '=', $._expr),

    setting_entrypoint: $ => seq('entrypoint', $._expr),

    _setting_env_service_item: $ => seq('env', choice($.name, $.variable_word), '=', $._expr),

    setting_env_from: $ => seq('env', 'from', $.text),

    file_of_text: $ => seq('file', $._expr, '=', $._expr, optional(seq('mode', $.number))),

    file_of_project: $ => seq('file', $._expr, 'from', $.text, optional(seq('mode', $.number))),

    setting_param: $ => seq('param', $.name, '=', $._expr),

    ports: $ => seq('ports', list($.port)),

    needs_binary: $ => seq('needs', 'binary', $.id, repeat(seq('.', $.id)), 'from', $._source, repeat(seq('or', $._source))),

    needs_module: $ => seq('needs', 'module', $.module, 'from', $._source, repeat(seq('or', $._source))),

    ready: $ => seq('ready', $._probe, optional(seq('has', $._expr)), optional(seq('within', $._expr))),

    status: $ => seq('status', choice($._request, $.grpc_probe, $.status_call), optional(seq('returns', $._expr))),

    role: $ => seq('role', $.name, 'when', $._expr),

    metrics: $ => seq('metrics', $._request, optional(seq('every', $._expr))),

    stop_policy: $ => seq('stop', $.name, optional(seq(',', 'then', $.name, 'after', $._expr))),

    setting_mortal: $ => 'mortal',

    _setting_args_service_item: $ => seq('args', $._expr, optional(seq('when', $._expr))),

    setting_args_once: $ => seq('args', 'once', $._expr, optional(seq('when', $._expr))),

    setting_start_one_by_one: $ => seq('start', 'one', 'by', 'one'),

    job: $ => seq('job', optional(seq('within', $._expr))),

    restart_policy: $ => seq('restart', $.id, optional(seq('at', 'most', $._expr, 'times'))),

    tolerates: $ => seq('tolerates', list($.fault_name), optional(seq('with', $._expr, 'down'))),

    plant: $ => seq('plant', $.name, $.text, optional(seq('{', items($, $._plant_item), '}'))),

    hook: $ => seq('hook', $.name, $._request),

    hook_with_undo: $ => seq('hook', $.name, $._request, 'undo', choice($._request, 'nothing')),

    extend: $ => seq('extend', $.dotted, optional(seq('like', $.dotted)), '{', items($, $._extend_item), '}'),

    _extend_item: $ => choice(
      $._service_item,
      $._target_item,
      $.setting_replicas,
    ),

    setting_replicas: $ => seq('replicas', $._expr),

    _port_id: $ => choice(
      $.name,
      $.port_number,
    ),

    port_number: $ => $.number,

    port: $ => seq($.name, $.number, optional(seq('tls', optional(seq('when', $._expr))))),

    module: $ => seq($.id, repeat(seq('.', $.id))),

    _source: $ => choice(
      $.source_wheel,
      $.source_package,
      $.source_path,
    ),

    source_wheel: $ => seq('wheel', $.text),

    source_package: $ => seq('package', $.text),

    source_path: $ => seq('path', $.text),

    _probe: $ => choice(
      $._request,
      $.grpc_probe,
      $.status_call,
      $.tcp_check,
      $.log_check,
    ),

    tcp_check: $ => seq('tcp', $.probe_port),

    log_check: $ => seq('log', $._expr),

    _request: $ => choice(
      $.http_request,
      alias($._exec_request_request, $.exec_request),
      $.python_request,
    ),

    http_request: $ => seq(optional('http'), $.name, $._expr, repeat(choice($._http_option, $.probe_port))),

    _exec_request_request: $ => seq('exec', $._expr, repeat($._time_limit)),

    python_request: $ => seq('python', $.text),

    probe_port: $ => seq('on', choice($._port_id, seq('port', optional($._port_id)))),

    status_call: $ => seq('call', $.plain, '(', optional($.arguments), ')'),

    grpc_probe: $ => seq('grpc', $.grpc_method, optional($._grpc_message), optional(seq('from', $.text)), optional($.probe_port), repeat(choice($._request_header, $._until_clause))),

    _plant_item: $ => choice(
      alias($._setting_env_plant_item, $.setting_env),
      alias($._setting_args_plant_item, $.setting_args),
      $.setting_param,
    ),

    _setting_env_plant_item: $ => seq('env', $.name, '=', $._expr),

    _setting_args_plant_item: $ => seq('args', $._expr),

    cluster: $ => seq('cluster', $.name, '{', items($, $._cluster_item), '}'),

    _cluster_item: $ => choice(
      $.nodes,
      $.spare,
      $.setting_set,
      $.normal_links,
      $.setting_retransmit,
      $.depends,
      $.setting_alias,
      $.setting_node_alias,
      $._target_item,
      $.after_ready,
    ),

    nodes: $ => seq('nodes', $._expr, 'of', $.dotted, optional(seq('as', $.name)), optional(seq('in', 'zone', $.name))),

    spare: $ => seq('spare', $._expr, 'of', $.dotted, optional(seq('as', $.name)), optional(seq('in', 'zone', $.name))),

    setting_set: $ => seq('set', $.name, '=', $._expr),

    normal_links: $ => seq('links', $._expr, optional(seq('loss', $._expr)), optional(seq('rate', $._expr))),

    setting_retransmit: $ => seq('retransmit', $._expr),

    depends: $ => seq('depends', 'on', list($.dependency)),

    setting_alias: $ => seq('alias', list($._expr)),

    setting_node_alias: $ => seq('alias', $._expr, 'to', $.name),

    dependency: $ => seq($.dotted, optional($.name)),

    _target_item: $ => choice(
      $.setting_statefulset,
      $.setting_deployment,
      $.setting_selector,
      $.setting_chart,
      $.setting_values_files,
      $.setting_values,
      $.setting_manifests,
      $.setting_addresses,
    ),

    setting_statefulset: $ => seq('statefulset', $._expr, optional(seq('container', $._expr))),

    setting_deployment: $ => seq('deployment', $._expr, optional(seq('container', $._expr))),

    setting_selector: $ => seq('selector', $._expr, optional(seq('container', $._expr))),

    setting_chart: $ => seq('chart', $.text, optional(seq('as', $._expr))),

    setting_values_files: $ => seq('values', list($.text)),

    setting_values: $ => seq('values', $.record),

    setting_manifests: $ => seq('manifests', list($.text)),

    setting_addresses: $ => seq('addresses', list($._expr)),

    after_ready: $ => seq('after', 'ready', $.block),

    client: $ => seq('client', $.name, optional(seq('over', $.name, optional($._expr))), optional(seq('on', 'port', $._port_id)), '{', items($, $._client_item), '}'),

    _client_item: $ => choice(
      $.operation,
      $.outcome_rule,
      $.ids_unknown,
      $.ids_fail,
      $.ids_ok,
      $.ids_absent,
      $.setting_absent,
      $.setting_timeout,
      $.setting_route,
      $.setting_header,
      $.setting_auth,
      $.setting_connect,
      $.setting_isolation,
      $.setting_lease,
      $.setting_session_lease,
      $.setting_cookies,
      $.client_token,
      $.client_token_once,
      $.client_tls,
    ),

    operation: $ => seq(choice($.name, $.operation_word), '(', optional($.meanings), ')', optional(seq('as', $.name)), choice(seq($._action, repeat(choice($._operation_option, $._content, $._until_clause, $.dialogue))), repeat($._operation_option))),

    ids_unknown: $ => seq('unknown', 'on', $.outcomes),

    ids_fail: $ => seq('fail', 'on', $.outcomes),

    ids_ok: $ => seq('ok', 'on', $.outcomes),

    ids_absent: $ => seq('absent', 'on', $.outcomes),

    setting_absent: $ => seq('absent', 'when', $._expr),

    setting_timeout: $ => seq('timeout', $._expr),

    setting_route: $ => seq('route', $.name),

    setting_header: $ => seq('header', $.header_name, $._expr),

    setting_auth: $ => seq('auth', $._operand, $._expr),

    setting_connect: $ => seq('connect', list($.named)),

    setting_isolation: $ => seq('isolation', $._expr),

    setting_lease: $ => seq('lease', 'for', $._expr),

    setting_session_lease: $ => seq('lease', 'for', $._expr, 'per', 'session'),

    setting_cookies: $ => 'cookies',

    client_token: $ => prec.dynamic(1, seq('auth', 'call', $.plain, '(', optional($.arguments), ')')),

    client_token_once: $ => seq('auth', 'once', 'call', $.plain, '(', optional($.arguments), ')'),

    client_tls: $ => seq('tls', optional($.number), optional(seq('as', $._expr)), optional($.name)),

    meanings: $ => list($.meant),

    meant: $ => seq($.name, optional($.name), optional(seq('=', $._expr))),

    _action: $ => choice(
      $.http_action,
      $.redis_command,
      $.tcp_line,
      $.grpc_call,
      $.flow,
      alias($._exec_request_action, $.exec_request),
      $.sql_query,
      $.sql_transaction,
    ),

    http_action: $ => seq(optional('http'), $.name, $._expr),

    redis_command: $ => seq('command', $._expr),

    tcp_line: $ => seq('line', $._expr),

    grpc_call: $ => seq('grpc', $.grpc_method, optional($._grpc_message)),

    _exec_request_action: $ => seq(choice('run', 'exec'), $._expr),

    sql_query: $ => seq('query', $._expr),

    sql_transaction: $ => seq('transaction', 'of', list($.name)),

    grpc_method: $ => seq($.name, repeat(seq(choice('.', '/'), $.name))),

    _grpc_message: $ => choice(
      $.record,
      $.list,
      seq('(', $._expr, ')'),
    ),

    _until_clause: $ => $.option_until,

    option_until: $ => seq('until', $._expr),

    flow: $ => seq('flow', $.block),

    dialogue: $ => seq('flow', '{', items($, $._dialogue_step), '}'),

    _dialogue_step: $ => choice(
      $.dialogue_send,
      $.dialogue_wait,
    ),

    dialogue_send: $ => seq('send', $._payload, optional($._dialogue_trigger)),

    dialogue_wait: $ => seq('wait', 'until', $._expr),

    _dialogue_trigger: $ => choice(
      $.option_when,
      $.option_every,
    ),

    option_when: $ => seq('when', $._expr),

    option_every: $ => seq('every', $._expr),

    named: $ => seq($.name, $._expr),

    _operation_option: $ => choice(
      $.option_returns,
      $._request_header,
      $._time_limit,
      $.outcome_rule,
      $.option_only,
      $.option_resume,
    ),

    option_returns: $ => seq('returns', $._expr),

    option_only: $ => seq('only', 'when', $._expr),

    option_resume: $ => seq('resume', $._expr, optional(seq('from', $._expr))),

    outcome_rule: $ => seq(choice('fails', 'unknown'), 'when', $._expr),

    fault_name: $ => seq($.name, optional(seq($.name, optional($.name)))),

    outcomes: $ => list($.outcome),

    outcome: $ => choice(
      seq($.name, optional($.name)),
      $.number,
      $.quantity,
    ),

    workload: $ => seq('workload', $.name, optional(seq('on', $.dotted)), '{', items($, $._workload_item), '}'),

    _workload_item: $ => choice(
      $._load_setting,
      $._listing_setting,
    ),

    _listing_setting: $ => choice(
      alias($._mix_listing_setting, $.mix),
      alias($._setting_nodes_listing_setting, $.setting_nodes),
      alias($._steps_listing_setting, $.steps),
    ),

    _mix_listing_setting: $ => seq('mix', list($.mix_part)),

    _setting_nodes_listing_setting: $ => seq('nodes', $.targets),

    _steps_listing_setting: $ => seq('steps', $._expr, optional(seq('of', list($.mix_part)))),

    _load_setting: $ => choice(
      $.setting_client,
      $.setting_clients,
      $.setting_processes,
      alias($._rate_load_setting, $.rate),
      $.setting_think,
      $.keys,
      $.values_unique,
      $.values_size,
      $.values_like,
      $.values_unlike,
      $.values_python,
      $.setting_operations,
      $.setting_timeout,
      $.setting_command,
      alias($._setting_env_plant_item, $.setting_env),
      $.subscribers,
    ),

    setting_client: $ => seq('client', $.plain),

    setting_clients: $ => seq('clients', $._expr, optional(seq('to', $._expr, 'over', $._expr))),

    setting_processes: $ => seq('processes', $._expr),

    _rate_load_setting: $ => seq('rate', $._expr, optional(seq('to', $._expr, 'over', $._expr))),

    setting_think: $ => seq('think', $._expr),

    keys: $ => seq('keys', $._expr, $.name, optional($._expr), optional(seq('as', $.name))),

    values_unique: $ => seq('values', 'unique'),

    values_size: $ => seq('values', 'size', $._expr),

    values_like: $ => seq('values', 'like', $._expr),

    values_unlike: $ => seq('values', 'unlike', $._expr),

    values_python: $ => seq('values', 'from', 'python', $.text),

    setting_operations: $ => seq('operations', $._expr),

    subscribers: $ => seq('subscribers', $._expr, 'of', $.plain, optional(seq('on', $.plain)), optional(seq('reconnect', 'every', $._expr))),

    mix_part: $ => seq($.name, $._expr),

    fault_declaration: $ => seq('fault', $.name, optional(seq('(', optional($.parameters), ')')), $.block),

    steps_declaration: $ => seq('steps', $.name, optional(seq('(', optional($.parameters), ')')), $.block),

    mock: $ => seq('mock', $.name, '{', items($, $._mock_item), '}'),

    _mock_item: $ => choice(
      $.setting_port,
      $.mock_route,
      $.mock_fallback,
    ),

    setting_port: $ => seq('port', $._expr),

    mock_route: $ => seq($.name, $._expr, '->', $.replies, optional(seq('per', $._expr))),

    mock_fallback: $ => seq('else', $.forwarding),

    replies: $ => seq($.reply, repeat(choice(seq(';', $.reply), $.next_reply))),

    next_reply: $ => seq('then', $.reply),

    reply: $ => choice(
      seq(optional(seq($._expr, '->')), choice($._expr, $.status_word), repeat($._reply_option), optional(seq($._operand, 'times'))),
      $.forwarded_reply,
    ),

    forwarded_reply: $ => seq(optional(seq($._expr, '->')), $.forwarding, optional(seq('after', $._expr)), optional(seq($._operand, 'times'))),

    forwarding: $ => seq('to', $.plain, optional(seq('on', 'port', $._port_id))),

    _reply_option: $ => choice(
      $._payload,
      $._request_header,
      $.option_text,
      $.option_after,
      $.option_cut,
    ),

    option_text: $ => seq('text', $._expr),

    option_after: $ => seq('after', $._expr),

    option_cut: $ => seq('cut', 'at', $._expr),

    machine: $ => seq('machine', $.name, $._machine_of, $.dotted, '{', items($, $._machine_item), '}'),

    _machine_of: $ => choice(
      $.of_service,
      $.on_cluster,
    ),

    of_service: $ => 'of',

    on_cluster: $ => 'on',

    _machine_item: $ => choice(
      $.setting_client,
      $.setting_state,
      $.setting_initial,
      $.transition,
    ),

    setting_state: $ => seq('state', $._expr),

    setting_initial: $ => seq('initial', $.name),

    transition: $ => seq(list($.name), '->', $.name, 'by', $.name),

    schedule: $ => seq('schedule', $.name, '{', items($, $._schedule_item), '}'),

    _schedule_item: $ => $.interleaving,

    interleaving: $ => seq($.text, '{', items($, $._turn_item), '}'),

    _turn_item: $ => choice(
      $.setting_given,
      $.turn,
    ),

    setting_given: $ => seq('given', $._expr),

    turn: $ => seq($.name, $._expr, optional(seq('returns', $._expr))),

    scenario: $ => seq('scenario', $.text, repeat($.for_each), '{', items($, $._scenario_item), '}'),

    for_each: $ => seq('for', $._pattern, 'in', $._expr),

    _scenario_item: $ => choice(
      $.ids_covers,
      $.ids_catches,
      $.ids_tags,
      $.setting_severity,
      $.setting_timeout,
      $.setting_seed,
      $.setting_simulator,
      $.setting_stress,
      $.ids_only,
      $.ids_skip,
      $.setting_mortal,
      $.setting_xfail,
      $.cases,
      $.cases_from,
      $.cluster,
      $.mock,
      $.workload,
      $.client,
      $.allow,
      $._block_item,
    ),

    ids_covers: $ => seq('covers', $.requirements),

    ids_catches: $ => seq('catches', $.ids),

    ids_only: $ => seq('only', 'on', $.ids),

    ids_skip: $ => seq('skip', 'on', $.ids, optional($.text)),

    setting_xfail: $ => seq('xfail', $.text),

    cases: $ => seq('cases', $.case_columns, repeat($.case_row)),

    cases_from: $ => seq('cases', 'from', $.text),

    case_columns: $ => seq($._row, repeat1(seq($.name, '|'))),

    case_row: $ => seq($._row, repeat1(seq($._expr, '|')), repeat($._row_mark)),

    _row_mark: $ => choice(
      $.ids_tags,
      $.known_bug,
    ),

    _statement: $ => choice(
      $.let,
      $.call_statement,
      $.implied_expect,
      $.run,
      $.over,
      $.at,
      $.repeat_times,
      $.repeat_every,
      $.for_loop,
      $.when,
      $.assign,
      $.repeat_until,
      $.find_largest,
      $.for_like,
      $.for_unlike,
      $.for_python,
      $.pick_one,
      $.pick_some,
      $.wait_until,
      $.wait_within,
      $.wait,
      $.mark,
      $.together,
      $.within,
      $._check,
      $.abort,
      $.invariant,
      $.explore,
      $.explore_machine_together,
      $.explore_together,
      $.play,
      $.heal,
      $.fault,
      $.upgrade,
      $.roll_back,
      $.rollout,
      $.fault_call,
      $.bare_call,
    ),

    implied_expect: $ => seq($._stated_ending, optional($.known_bug)),

    run: $ => seq('run', list($.plain), repeat(choice($._run_option, $._run_target)), repeat(seq('with', $._run_settings, repeat($._run_option))), optional($.known_bug), optional($.block)),

    over: $ => seq('over', $._expr, $.block),

    at: $ => seq('at', $._expr, choice($._statement, $.block)),

    repeat_times: $ => seq('repeat', $._expr, 'times', optional('together'), $.block),

    repeat_every: $ => seq(optional('repeat'), 'every', $._expr, choice($._statement, $.block)),

    for_loop: $ => seq('for', $._pattern, 'in', $._expr, optional('together'), $.block),

    when: $ => seq('when', $._expr, $.block, optional(seq('else', $.block))),

    assign: $ => seq('set', choice($._pattern, seq($.name, repeat1($._step_inside))), '=', choice($._expr, $.bare_tuple, $._asking, $._qualified_call)),

    repeat_until: $ => seq('repeat', 'until', $._observed, 'within', $._expr, $.block),

    find_largest: $ => seq('for', $._pattern, 'in', $._expr, 'find', 'largest', $.block),

    for_like: $ => seq('for', $._pattern, 'in', $._expr, 'values', 'like', $._expr, $.block),

    for_unlike: $ => seq('for', $._pattern, 'in', $._expr, 'values', 'unlike', $._expr, $.block),

    for_python: $ => seq('for', $._pattern, 'in', $._expr, 'values', 'from', 'python', $.text, $.block),

    pick_one: $ => seq('pick', 'one', '{', items($, $.weighted), '}'),

    pick_some: $ => seq('pick', $._expr, 'of', '{', items($, $.weighted), '}'),

    wait_until: $ => seq('wait', 'until', $._observed, 'within', $._expr),

    wait_within: $ => seq('wait', 'until', 'within', $._operand, $._observed),

    wait: $ => seq('wait', $._expr),

    mark: $ => seq('mark', $._expr),

    together: $ => seq('together', $.block),

    within: $ => seq('within', $._expr, $.block),

    abort: $ => seq('abort', 'when', $._expectation),

    invariant: $ => seq('invariant', $._check),

    explore: $ => seq('explore', $.plain, 'for', $._expr, 'steps', optional($.known_bug)),

    explore_machine_together: $ => seq('explore', 'together', 'for', $._expr, 'steps', optional($.known_bug)),

    explore_together: $ => seq('explore', 'together', optional(seq('for', $._expr)), '{', items($, $._explored_item), '}'),

    play: $ => seq('play', $.plain, 'over', $.plain, optional(seq('at', $._expr)), optional(seq('showing', $._expr)), optional($.known_bug)),

    heal: $ => seq('heal', optional(choice('all', $.targets))),

    upgrade: $ => seq('upgrade', $.targets, optional(seq('to', $._new_version)), optional(seq('with', list($._version_setting))), optional(seq('as', $._expr)), repeat($._fault_option)),

    roll_back: $ => seq('roll', 'back', $.targets, repeat($._fault_option)),

    rollout: $ => seq('roll', 'out', $.targets),

    fault_call: $ => seq($.dotted, '(', optional($.arguments), ')', optional(seq('for', $._expr))),

    bare_call: $ => $.dotted,

    block: $ => seq('{', items($, $._block_item), '}'),

    _step_inside: $ => choice(
      $.field_step,
      seq('[', $._expr, ']'),
    ),

    field_step: $ => seq('.', $.name),

    _block_item: $ => choice(
      $._statement,
      $.titled_part,
      $.after_scenario,
    ),

    titled_part: $ => seq('steps', $.text, $.block),

    after_scenario: $ => seq('after', 'scenario', $.block),

    _check: $ => choice(
      $.eventually,
      $.eventually_until,
      $.always,
      $.never,
      $.stays,
      $.expect,
    ),

    eventually: $ => seq('eventually', 'within', $._operand, $._observed, optional($.known_bug)),

    eventually_until: $ => seq('eventually', $._observed, 'within', $._expr, optional($.known_bug)),

    always: $ => seq('always', $._observed, optional($.known_bug)),

    never: $ => seq('never', $._observed, optional($.known_bug)),

    stays: $ => seq('stays', 'for', $._operand, $._observed, optional($.known_bug)),

    expect: $ => seq('expect', $._expectation, optional($.known_bug)),

    known_bug: $ => seq('xfail', $.text),

    _run_option: $ => choice(
      $.option_for,
      alias($._rate_run_option, $.rate),
      $.run_until,
    ),

    option_for: $ => seq('for', $._expr),

    _rate_run_option: $ => seq('at', $._expr, optional(seq('to', $._expr, 'over', $._expr))),

    run_until: $ => seq('until', $._observed, 'within', $._expr),

    _run_target: $ => alias($._setting_nodes_run_target, $.setting_nodes),

    _setting_nodes_run_target: $ => seq('on', $.targets),

    _run_settings: $ => choice(
      seq($._run_setting, repeat(seq(',', choice($._run_setting, $.mix_part))), optional(seq(',', $._from_nodes))),
      $._from_nodes,
    ),

    _from_nodes: $ => seq($._run_nodes, repeat(seq(',', $.further_target)), optional(seq(',', $._run_setting, repeat(seq(',', choice($._run_setting, $.mix_part)))))),

    further_target: $ => $._target,

    _run_setting: $ => choice(
      $._load_setting,
      alias($._mix_run_setting, $.mix),
      alias($._steps_run_setting, $.steps),
    ),

    _mix_run_setting: $ => seq('mix', $.mix_part),

    _steps_run_setting: $ => seq('steps', $._expr, optional(seq('of', $.mix_part))),

    _run_nodes: $ => alias($._setting_nodes_run_nodes, $.setting_nodes),

    _setting_nodes_run_nodes: $ => seq('nodes', $._target),

    _explored_item: $ => choice(
      $._statement,
      $.known_harm,
      $.allowed_harm,
      $.no_advisory,
      $.declared_job,
    ),

    known_harm: $ => seq('xfail', $.id, 'by', $.plain, optional(seq('in', $._expr)), $.text),

    allowed_harm: $ => seq('allow', $.id, 'by', $.plain, optional(seq('in', $._expr)), $.text),

    no_advisory: $ => seq('expect', 'no', 'advisory', 'by', $.plain, optional(seq('in', $._expr))),

    declared_job: $ => seq('expect', $.name, 'by', $.plain, 'in', $._expr, 'within', $._expr),

    _new_version: $ => choice(
      $.dotted,
      $.setting_image,
      $.setting_build,
    ),

    _version_setting: $ => choice(
      alias($._setting_env_plant_item, $.setting_env),
      $.setting_param,
      $.setting_arg,
    ),

    _pace: $ => choice(
      $.one_by_one,
      $.all_at_once,
    ),

    one_by_one: $ => seq('one', 'by', 'one'),

    all_at_once: $ => seq('all', 'at', 'once'),

    weighted: $ => seq('weight', $._expr, optional(choice($._statement, $.block))),

    _operand: $ => $._range,

    call_statement: $ => choice(
      $._call,
      $._qualified_call,
    ),

    _qualified_call: $ => choice(
      $.polled_call,
      $.setup_call,
    ),

    polled_call: $ => seq($._asking, 'until', $._expr, optional(seq('every', $._expr)), 'within', $._expr),

    setup_call: $ => seq($._asking, 'as', 'setup'),

    _call: $ => choice(
      $._asking,
      $.python_call,
    ),

    python_call: $ => seq('python', optional($._after_keyword), $.text, '(', optional($.arguments), ')'),

    _asking: $ => choice(
      $.client_call,
      $.http_call,
      $.exec_call,
    ),

    client_call: $ => seq('call', $.plain, '(', optional($.arguments), ')', repeat(choice($._route, $._request_header, $._time_limit))),

    http_call: $ => seq('http', $.name, $._expr, repeat(choice($._route, $._http_option))),

    exec_call: $ => seq('exec', $._operand, repeat($._time_limit), $._called_nodes, repeat($._time_limit)),

    _route: $ => choice(
      $._called_nodes,
      $.option_port,
      $.option_origin,
    ),

    option_port: $ => seq('on', 'port', $._port_id),

    option_origin: $ => seq('from', $._target),

    _called_nodes: $ => $.option_on,

    option_on: $ => seq('on', $.targets),

    _http_option: $ => choice(
      $._request_header,
      $._time_limit,
      $._content,
    ),

    _content: $ => choice(
      $._payload,
      $.option_form,
      $.option_multipart,
      $.option_query,
    ),

    option_form: $ => seq('form', $._expr),

    option_multipart: $ => seq('multipart', $._expr),

    option_query: $ => seq('query', $._expr),

    _payload: $ => choice(
      $.option_json,
      $.option_body,
    ),

    option_json: $ => seq('json', $._expr),

    option_body: $ => seq('body', $._expr),

    _request_header: $ => $.option_header,

    option_header: $ => seq('header', $.header_name, $._expr),

    _time_limit: $ => $.option_timeout,

    option_timeout: $ => seq('timeout', $._expr),

    header_name: $ => choice(
      $.text,
      $.id,
      seq('(', $._expr, ')'),
    ),

    _observed: $ => choice(
      $._expr,
      $._ending,
    ),

    _ending: $ => choice(
      $.ends_ok,
      $._stated_ending,
    ),

    ends_ok: $ => $._asking,

    _stated_ending: $ => choice(
      $.ends_with,
      $.ends_badly,
      $.ends_late,
    ),

    ends_with: $ => seq(choice($._asking, $.python_call), 'has', $._expr),

    ends_badly: $ => seq(choice($._asking, $.python_call), 'fails'),

    ends_late: $ => seq(choice($._asking, $.python_call), 'times', 'out'),

    fault: $ => seq($._fault_words, repeat($._fault_option)),

    _fault_words: $ => choice(
      $.crash,
      $.stop,
      $.restart,
      $.pause,
      $.resume,
      $.start,
      $.signal,
      $.crash_child,
      $.delete_pod,
      $.evict,
      $.drain,
      $.inject_hook,
      $.partition,
      $.partition_one_way,
      $.bridge,
      $.isolate,
      $.slow,
      $.drop,
      $.duplicate,
      $.reorder,
      $.corrupt,
      $.limit,
      $.flap,
      $.refuse,
      $.refuse_requests,
      $.cut,
      $.cut_silently,
      $.cut_mid_reply,
      $.hang_up,
      $.skew,
      $.jump,
      $.drift,
      $.fill_disk,
      $.fill_disk_to,
      $.fail_writes,
      $.slow_reads,
      $.slow_writes,
      $.slow_disk,
      $.fail_fsync,
      $.lose_unsynced,
      $.flip_bits,
      $.truncate,
      $.delete,
      $.limit_memory,
      $.throttle_cpu,
      $.exhaust_files,
      $.fail_names,
      $.move_name,
      $.lie,
      $.equivocate,
      $.replay,
      $.silence,
      $.corrupt_messages,
    ),

    crash: $ => seq('crash', $.targets),

    stop: $ => seq('stop', $.targets),

    restart: $ => seq('restart', $.targets),

    pause: $ => seq('pause', $.targets),

    resume: $ => seq('resume', $.targets),

    start: $ => seq('start', $.targets),

    signal: $ => seq('send', $.name, 'to', $.targets),

    crash_child: $ => seq('crash', 'child', 'of', $.targets),

    delete_pod: $ => seq('delete', 'pod', 'of', $.targets),

    evict: $ => seq('evict', $.targets),

    drain: $ => seq('drain', 'node', 'of', $.targets),

    inject_hook: $ => seq('inject', $.name, 'into', $.targets),

    partition: $ => seq('partition', $.targets, repeat(seq('|', $.targets))),

    partition_one_way: $ => seq('partition', $.targets, '->', $.targets),

    bridge: $ => seq('bridge', 'through', $.targets),

    isolate: $ => seq('isolate', $.targets, optional(seq('from', $.targets))),

    slow: $ => seq('slow', $._links, 'by', $._expr),

    drop: $ => seq('drop', $._expr, 'on', $._links),

    duplicate: $ => seq('duplicate', $._expr, 'on', $._links),

    reorder: $ => seq('reorder', $._expr, 'on', $._links),

    corrupt: $ => seq('corrupt', $._expr, 'on', $._links),

    limit: $ => seq('limit', $._links, 'to', $._expr),

    flap: $ => seq('flap', $._links, 'every', $._expr),

    refuse: $ => seq('refuse', 'connections', 'to', $.targets, optional(seq('from', $.targets))),

    refuse_requests: $ => seq('refuse', $._expr, 'of', $.name, 'to', $.targets, 'with', $._expr),

    cut: $ => seq('cut', 'connections', 'of', $.targets),

    cut_silently: $ => seq('cut', 'connections', 'of', $.targets, 'silently'),

    cut_mid_reply: $ => seq('cut', 'connections', 'of', $.targets, 'mid', 'reply'),

    hang_up: $ => seq('cut', 'connections', 'of', $.targets, 'mid', 'request'),

    skew: $ => seq('skew', optional(seq($.name, 'of')), $.targets, 'by', $._expr),

    jump: $ => seq('jump', optional(seq($.name, 'of')), $.targets, 'by', $._expr),

    drift: $ => seq('drift', optional(seq($.name, 'of')), $.targets, 'by', $._expr),

    fill_disk: $ => seq('fill', 'disk', 'of', $.targets, optional(seq('with', $._expr))),

    fill_disk_to: $ => seq('fill', 'disk', 'of', $.targets, 'to', $._expr),

    fail_writes: $ => seq('fail', 'writes', 'of', $.targets),

    slow_reads: $ => seq('slow', 'reads', 'of', $.targets, 'by', $._expr),

    slow_writes: $ => seq('slow', 'writes', 'of', $.targets, 'by', $._expr),

    slow_disk: $ => seq('slow', 'disk', 'of', $.targets, 'by', $._expr),

    fail_fsync: $ => seq('fail', 'fsync', 'of', $.targets, optional(seq('with', $._expr))),

    lose_unsynced: $ => seq('lose', 'unsynced', 'writes', optional(seq('in', $._expr)), 'of', $.targets, optional(seq('with', $._expr))),

    flip_bits: $ => seq('flip', optional($._expr), 'bits', 'in', $._expr, 'of', $.targets),

    truncate: $ => seq('truncate', $._expr, 'of', $.targets),

    delete: $ => seq('delete', $._expr, 'of', $.targets),

    limit_memory: $ => seq('limit', 'memory', 'of', $.targets, 'to', $._expr),

    throttle_cpu: $ => seq('throttle', 'cpu', 'of', $.targets, 'to', $._expr),

    exhaust_files: $ => seq('exhaust', 'files', 'of', $.targets),

    fail_names: $ => seq('fail', 'names', 'of', $.targets),

    move_name: $ => seq('move', 'alias', $._expr, 'to', $.targets),

    lie: $ => seq('make', $.targets, 'lie'),

    equivocate: $ => seq('make', $.targets, 'equivocate'),

    replay: $ => seq('make', $.targets, 'replay'),

    silence: $ => seq('silence', $.targets),

    corrupt_messages: $ => seq('corrupt', 'messages', 'of', $.targets),

    _fault_option: $ => choice(
      $.option_for,
      $.option_every,
      $.option_port,
      $._trigger,
      $._pace,
    ),

    _trigger: $ => $.option_step,

    option_step: $ => seq($._step_side, choice('it', $._target), $._step_verb, $._expr, optional(seq('to', $.targets)), optional(seq('occurrence', $._expr))),

    _step_side: $ => choice(
      $.step_before,
      $.step_after,
    ),

    step_before: $ => 'before',

    step_after: $ => 'after',

    _step_verb: $ => choice(
      $.step_sends,
      $.step_answers,
      $.step_creates,
      $.step_writes,
      $.step_syncs,
      $.step_truncates,
      $.step_renames,
      $.step_removes,
    ),

    step_sends: $ => 'sends',

    step_answers: $ => 'answers',

    step_creates: $ => 'creates',

    step_writes: $ => 'writes',

    step_syncs: $ => 'syncs',

    step_truncates: $ => 'truncates',

    step_renames: $ => 'renames',

    step_removes: $ => 'removes',

    _links: $ => choice(
      $.links_of,
      alias($._links_to_links, $.links_to),
      $.links_between,
    ),

    links_of: $ => seq('links', 'of', $.targets),

    _links_to_links: $ => choice(seq('links', $.targets, '->', $.targets), seq('links', 'from', $.targets, 'to', $.targets)),

    links_between: $ => seq('links', 'between', $.targets, 'and', $.targets),

    _expectation: $ => choice(
      $.expect_condition,
      $.expect_ending,
      $.expect_history,
      $.expect_no_lost_write,
      $.expect_lost_write,
      $.expect_no_log_line,
      $.expect_measure_within,
      $.expect_measure_baseline,
      $.expect_transitions,
      $.expect_schema,
      $.expect_python,
      $.expect_levels_off,
      $.expect_reached,
      $.expect_appears,
      $.expect_never_appears,
      $.expect_agrees,
    ),

    expect_condition: $ => seq($._expr, optional($._window)),

    expect_ending: $ => $._ending,

    expect_history: $ => seq('history', optional(seq('of', $.plain)), 'is', optional('not'), $.id, optional(seq('as', $._model)), optional($._period)),

    expect_no_lost_write: $ => seq('no', 'acknowledged', 'write', 'is', 'lost'),

    expect_lost_write: $ => seq('some', 'acknowledged', 'write', 'is', 'lost'),

    expect_no_log_line: $ => seq('no', 'log', 'line', optional(seq('of', $.targets)), choice('matches', 'contains', $.affix), $._expr, optional(seq('ignoring', 'case')), optional($._period), repeat(seq('except', $._period))),

    expect_measure_within: $ => seq($._range, 'within', $._expr, 'of', $._expr, optional($._period)),

    expect_measure_baseline: $ => seq($._range, 'not', 'slower', 'than', 'baseline', 'by', $._expr, optional($._period)),

    expect_transitions: $ => seq('every', 'illegal', 'transition', 'is', 'refused'),

    expect_schema: $ => seq($._range, 'matches', 'schema', $._expr),

    expect_python: $ => seq('python', $.text),

    expect_levels_off: $ => seq($._expr, 'levels', 'off'),

    expect_reached: $ => seq('reached', $._operand, optional(seq('of', $.targets)), optional($._period)),

    expect_appears: $ => seq('every', 'acknowledged', $.selection, optional($._operation_id), 'appears', $._multiplicity, 'in', choice($._asking, $._expr), 'within', $._operand, optional(seq('and', 'nothing', 'else'))),

    expect_never_appears: $ => seq('no', 'acknowledged', $.selection, optional($._operation_id), 'appears', 'in', choice($._asking, $._expr), 'within', $._expr),

    expect_agrees: $ => seq($._asking, 'agrees', 'with', $._asking, optional($._compared_keys), 'within', $._expr),

    selection: $ => seq($.plain, optional(seq('of', $.plain))),

    _operation_id: $ => choice(
      $.id_by,
      $.id_per,
    ),

    id_by: $ => seq('by', $._expr),

    id_per: $ => seq('per', $._expr),

    _multiplicity: $ => choice(
      $.exactly_once,
      $.at_least_once,
      $.at_most_once,
    ),

    exactly_once: $ => seq('exactly', 'once'),

    at_least_once: $ => seq('at', 'least', 'once'),

    at_most_once: $ => seq('at', 'most', 'once'),

    _compared_keys: $ => choice(
      $.each_operation,
      $.each_acknowledged,
      $.each_value,
    ),

    each_operation: $ => seq('for', 'each', $.selection),

    each_acknowledged: $ => seq('for', 'each', 'acknowledged', $.selection),

    each_value: $ => seq('for', 'each', $.name, 'in', $._expr),

    _model: $ => choice(
      $.id,
      $.model_python,
    ),

    model_python: $ => seq('python', $.text),

    measure: $ => prec.dynamic(1, seq(seq($.measured, optional(seq('of', $._operation_name)), repeat(seq('on', $._population)), optional($._inner_period)), $._measure_end)),

    _operation_name: $ => choice(
      $.name,
      $.text,
      seq('(', $._expr, ')'),
      alias($._attribute_operation_name, $.attribute),
      alias($._index_operation_name, $.index),
    ),

    _attribute_operation_name: $ => seq($._operation_name, '.', $.name),

    _index_operation_name: $ => seq($._operation_name, '[', $._expr, ']'),

    measured: $ => choice(
      seq($.percentile, 'latency'),
      seq('mean', 'latency'),
      seq('max', 'latency'),
      seq($.percentile, 'staleness'),
      seq('mean', 'staleness'),
      seq('max', 'staleness'),
      seq($.percentile, 'delivery', 'latency'),
      seq('mean', 'delivery', 'latency'),
      seq('max', 'delivery', 'latency'),
      'throughput',
      seq('throughput', 'in', 'bytes'),
      'goodput',
      seq('error', 'rate'),
      'availability',
      seq('availability', 'over', 'time'),
      'downtime',
      seq('recovery', 'after', 'each', 'fault'),
      seq('send', 'lag'),
      seq('share', 'of', 'requests', 'per', 'node'),
      seq('memory', 'growth', 'of', $.measured_nodes),
      seq('open', 'files', 'of', $.measured_nodes),
      seq('open', 'files', 'growth', 'of', $.measured_nodes),
      seq(choice('increase', 'rate', 'max', 'min', 'mean'), 'of', 'metric', $._sum, optional(seq('with', $._postfix)), 'of', $.measured_nodes),
    ),

    measured_nodes: $ => seq($._population, repeat(seq(alias($._node_comma, ','), $._population))),

    _window: $ => choice(
      $.window_during,
      $.window_outside,
      alias($._window_before_window, $.window_before),
      alias($._window_after_window, $.window_after),
      alias($._window_between_window, $.window_between),
    ),

    window_during: $ => seq('during', 'faults'),

    window_outside: $ => seq('outside', 'faults'),

    _window_before_window: $ => seq('before', $._moment),

    _window_after_window: $ => seq('after', $._moment),

    _window_between_window: $ => seq('between', $._mark_name, 'and', $._moment),

    _period: $ => choice(
      $._window,
      alias($._window_between_period, $.window_between),
    ),

    _window_between_period: $ => seq('between', $._time, 'and', $._moment),

    _inner_period: $ => choice(
      $.window_during,
      $.window_outside,
      alias($._window_before_inner_period, $.window_before),
      alias($._window_after_inner_period, $.window_after),
      alias($._window_between_inner_period, $.window_between),
    ),

    _window_before_inner_period: $ => seq('before', $._last_moment),

    _window_after_inner_period: $ => seq('after', $._last_moment),

    _window_between_inner_period: $ => seq('between', $._moment, 'and', $._last_moment),

    _moment: $ => choice(
      $._sum,
      $._edge,
    ),

    _last_moment: $ => choice(
      $._population,
      $._edge,
    ),

    _time: $ => $.quantity,

    _mark_name: $ => choice(
      $.text,
      $.name,
      seq('(', $._expr, ')'),
      $._edge,
    ),

    _edge: $ => choice(
      $.first_fault,
      $.last_heal,
    ),

    first_fault: $ => 'faults',

    last_heal: $ => 'heal',

    targets: $ => list($._target),

    _target: $ => $._sum,

    _target_set: $ => choice(
      $.any_of,
      $.each_of,
      $.all_of,
      $.zone_of,
    ),

    any_of: $ => seq('any', optional($._count), 'of', $._population),

    each_of: $ => seq('each', 'of', $._population),

    all_of: $ => seq('all', 'of', $._population),

    zone_of: $ => seq('zone', optional($._after_keyword), $.name, 'of', $._population),

    _population: $ => choice(
      $._postfix,
      $._target_set,
    ),

    _count: $ => choice(
      $._count_product,
      alias($._binary_count, $.binary),
    ),

    _binary_count: $ => seq($._count, choice('+', '-'), $._count_product),

    _count_product: $ => choice(
      $._count_factor,
      alias($._binary_count_product, $.binary),
    ),

    _binary_count_product: $ => seq($._count_product, choice('*', '/', '//', '%'), $._count_factor),

    _count_factor: $ => choice(
      $.number,
      $.quantity,
      $.name,
      $.count_group,
      alias($._function_call_count_factor, $.function_call),
      alias($._attribute_count_factor, $.attribute),
      alias($._index_count_factor, $.index),
    ),

    _function_call_count_factor: $ => seq($.name, '(', optional($.arguments), ')'),

    _attribute_count_factor: $ => seq($._count_factor, '.', $.name),

    _index_count_factor: $ => seq($._count_factor, '[', $._expr, ']'),

    count_group: $ => seq('(', $.arguments, ')'),

    _expr: $ => choice(
      $.conditional,
      $.trailing_conditional,
      $._or_test,
    ),

    conditional: $ => seq('if', $._expr, 'then', $._expr, 'else', $._expr),

    trailing_conditional: $ => seq($._or_test, 'if', $._or_test, 'else', $._expr),

    _or_test: $ => choice(
      $._and_test,
      alias($._binary_or_test, $.binary),
    ),

    _binary_or_test: $ => seq($._or_test, 'or', $._and_test),

    _and_test: $ => choice(
      $._not_test,
      alias($._binary_and_test, $.binary),
    ),

    _binary_and_test: $ => seq($._and_test, 'and', $._not_test),

    _not_test: $ => choice(
      $._comparison,
      alias($._unary_not_test, $.unary),
    ),

    _unary_not_test: $ => seq('not', $._not_test),

    _comparison: $ => choice(
      $._range,
      $.comparisons,
    ),

    comparisons: $ => seq($._range, repeat1(seq(choice($.comparison, seq(optional('not'), choice('in', 'contains', 'matches', $.affix))), $._range))),

    _range: $ => choice(
      prec(1, $._union),
      $.range_of,
      $.spread,
    ),

    range_of: $ => seq($._sum, '..', $._sum),

    spread: $ => seq($._sum, '+/-', $._sum),

    _union: $ => choice(
      $._exclusion,
      alias($._binary_union, $.binary),
    ),

    _binary_union: $ => seq($._union, '|', $._exclusion),

    _exclusion: $ => choice(
      $._intersection,
      alias($._binary_exclusion, $.binary),
    ),

    _binary_exclusion: $ => seq($._exclusion, '^', $._intersection),

    _intersection: $ => choice(
      $._sum,
      alias($._binary_intersection, $.binary),
    ),

    _binary_intersection: $ => seq($._intersection, '&', $._sum),

    _sum: $ => choice(
      $._product,
      alias($._binary_sum, $.binary),
    ),

    _binary_sum: $ => seq($._sum, choice('+', '-'), $._product),

    _product: $ => choice(
      $._signed,
      alias($._binary_product, $.binary),
    ),

    _binary_product: $ => seq($._product, choice('*', '/', '//', '%'), $._signed),

    _signed: $ => choice(
      $._postfix,
      alias($._binary_signed, $.binary),
      alias($._unary_signed, $.unary),
      $._target_set,
      $.measure,
    ),

    _binary_signed: $ => seq($._postfix, '**', $._signed),

    _unary_signed: $ => seq('-', $._signed),

    _postfix: $ => choice(
      $._atom,
      alias($._attribute_postfix, $.attribute),
      alias($._index_postfix, $.index),
      $.slice,
      alias($._function_call_postfix, $.function_call),
      $.quantifier_call,
      $.python_call,
    ),

    _attribute_postfix: $ => seq($._postfix, '.', $.name),

    _index_postfix: $ => seq($._postfix, '[', $._expr, ']'),

    slice: $ => seq($._postfix, '[', optional($._expr), ':', optional($._expr), optional(seq(':', optional($._expr))), ']'),

    _function_call_postfix: $ => seq($._postfix, '(', optional($.arguments), optional(seq('by', $.name)), ')'),

    quantifier_call: $ => seq(choice('any', 'all'), '(', optional($.arguments), ')'),

    comprehension: $ => seq($._expr, repeat1($.loop)),

    loop: $ => seq('for', $._pattern, 'in', $._or_test, repeat(seq('if', $._or_test))),

    _pattern: $ => choice(
      $._pattern_part,
      $.unpacking,
    ),

    unpacking: $ => seq($._pattern_part, repeat1(seq(',', $._pattern_part))),

    _pattern_part: $ => choice(
      $.name,
      seq('(', $._pattern, ')'),
    ),

    _atom: $ => choice(
      $.number,
      $.quantity,
      $.text,
      $.true,
      $.false,
      $.none,
      $.others,
      $.name,
      $.soft_name,
      $.list,
      $.record,
      $.set_literal,
      seq('(', $._expr, ')'),
      $.tuple_of,
      seq('(', $.comprehension, ')'),
      $.list_comprehension,
    ),

    true: $ => 'true',

    false: $ => 'false',

    none: $ => 'none',

    others: $ => 'others',

    tuple_of: $ => seq('(', $._list_item, ',', optional(seq(list($._list_item), optional(','))), ')'),

    list_comprehension: $ => seq('[', $.comprehension, ']'),

    list: $ => seq('[', optional(seq(list($._list_item), optional(','))), ']'),

    _list_item: $ => choice(
      $._expr,
      $.starred,
    ),

    starred: $ => seq('*', $._range),

    record: $ => seq('{', optional(choice(seq(list($._record_entry), optional(',')), seq($.field, repeat1($.loop)))), '}'),

    _record_entry: $ => choice(
      $.field,
      $.merged_record,
    ),

    merged_record: $ => seq('**', $._sum),

    field: $ => seq(choice($._expr, alias(choice('all', 'any', 'if', 'not'), $.name)), ':', $._expr),

    set_literal: $ => choice(
      seq('{', list($._list_item), optional(','), '}'),
      $.set_comprehension,
    ),

    set_comprehension: $ => seq('{', $.comprehension, '}'),

    arguments: $ => choice(
      seq(list($._argument), optional(',')),
      $.comprehension,
    ),

    _argument: $ => choice(
      $._expr,
      $.named_argument,
    ),

    named_argument: $ => seq(choice($.name, $.soft_name), '=', $._expr),

    parameters: $ => list($.name),

    soft_name: $ => choice(
      'call',
      'http',
      'exec',
      'python',
      'history',
      'no',
      'some',
      'mean',
      'max',
      'min',
      'error',
      'send',
      'share',
      'memory',
      'open',
      'increase',
      'rate',
      'recovery',
      'reached',
      'child',
      'availability',
      'downtime',
      'goodput',
      'throughput',
      'each',
      'zone',
    ),

    operation_word: $ => choice(
      'absent',
      'lease',
      'ok',
      'cookies',
      'fails',
    ),

    variable_word: $ => 'from',

    status_word: $ => 'to',

    dotted: $ => seq(choice($.name, 'send'), repeat(seq('.', $.name))),

    plain: $ => seq($.name, repeat(seq('.', $.name))),

    ids: $ => list($.id),

    requirements: $ => list($._requirement),

    _requirement: $ => choice(
      $.requirement_id,
      $.text,
    ),

    requirement_id: $ => $._requirement_token,

    // --- tokens ---

    _word: $ => /[A-Za-z_][A-Za-z0-9_]*/,

    name: $ => $._word,

    // An ID such as con-failover.
    id: $ => seq($._word, repeat(seq(token.immediate('-'), token.immediate(/[A-Za-z0-9_]+/)))),

    // The precedence keeps #12 from starting a comment.
    _requirement_token: $ => choice(
      seq(
        choice($._word, /\d\w*/),
        optional(token.immediate(prec(1, /([-.\/:]\w+|#\d+)+/))),
      ),
      token(prec(1, /#\d+/)),
    ),

    number: $ => /\d[\d_]*(\.\d+)?/,

    comparison: $ => choice('==', '!=', '<=', '>=', '<', '>'),

    affix: $ => token(seq(choice('starts', 'ends'), /[ \t]+/, 'with')),

    text: $ => choice(
      seq('"', inside($, $.content, '"')),
      seq('"""', inside($, choice($.content_lines, alias($._quote, $.content_lines)), '"""')),
    ),

    content: $ => token.immediate(prec(1, /[^"\\{}\n]+/)),

    content_lines: $ => token.immediate(prec(1, /[^"\\{}]+/)),

    _quote: $ => token.immediate('"'),

    escape: $ => token.immediate(choice(
      /\\(u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|x[0-9A-Fa-f]{2}|[^uUx])/, '{{', '}}',
    )),

    interpolation: $ => seq(token.immediate('{'), choice($._expr, seq('peers', $.text, optional(seq('join', $.text)), optional(seq('when', $._expr)))), optional($.format), '}'),

    format: $ => seq(':', repeat1(choice(token.immediate(/[^{}"\n]+/), $.interpolation))),

    comment: $ => /#[^\n]*/,
  },
});
