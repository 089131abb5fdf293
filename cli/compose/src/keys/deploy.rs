//! The keys of `deploy`.

use super::{Key, ValueType, honoured, ignored};

pub(super) const DEPLOY: &[Key] = &[
    honoured("mode", "`replicated`, `global`, `replicated-job` or `global-job`"),
    honoured("replicas", "The number of tasks; not for the global modes").of(ValueType::Number),
    honoured("endpoint_mode", "`vip` or `dnsrr`"),
    honoured("labels", "The service's labels"),
    honoured("placement", "Where tasks may run").of(ValueType::Keys(&[
        honoured("constraints", "Conditions that a node must meet"),
        honoured("preferences", "How to spread tasks over the nodes").of(ValueType::Keys(&[honoured(
            "spread",
            "The node label to spread over, e.g. `node.labels.zone`",
        )])),
        honoured("max_replicas_per_node", "Maximum number of tasks on one node").of(ValueType::Number),
    ])),
    honoured("resources", "Resource limits and reservations of each task").of(ValueType::Keys(&[
        honoured("limits", "Maximum that a task may use").of(ValueType::Keys(&[
            honoured("cpus", "CPUs").of(ValueType::Text),
            honoured("memory", "Memory").of(ValueType::Text),
            honoured("pids", "Processes and threads").of(ValueType::Number),
        ])),
        honoured("reservations", "Resources reserved for each task").of(ValueType::Keys(RESERVATIONS)),
    ])),
    honoured("restart_policy", "When ended tasks are restarted").of(ValueType::Keys(&[
        honoured("condition", "`any`, `on-failure` or `none`"),
        honoured("delay", "Time before a restart"),
        honoured("max_attempts", "Maximum number of restarts").of(ValueType::Number),
        honoured("window", "Time in which restarts count towards the maximum"),
    ])),
    honoured("update_config", "How an update replaces the tasks").of(ValueType::Keys(ROLLOUT)),
    honoured("rollback_config", "How a rollback replaces the tasks").of(ValueType::Keys(ROLLOUT)),
];

const RESERVATIONS: &[Key] = &[
    honoured("cpus", "CPUs").of(ValueType::Text),
    honoured("memory", "Memory").of(ValueType::Text),
    honoured("generic_resources", "Generic resources that nodes offer").of(ValueType::Keys(&[honoured(
        "discrete_resource_spec",
        "An amount of one kind of resource",
    )
    .of(ValueType::Keys(&[
        honoured("kind", "The kind, e.g. `GPU`"),
        honoured("value", "How many").of(ValueType::Number),
    ]))])),
    honoured("devices", "With `skep up`: graphics cards, as in `gpus`").of(ValueType::Keys(&[
        honoured("capabilities", "`gpu`; a card comes with all that its CDI file names"),
        honoured("count", "How many, or `all`"),
        honoured("device_ids", "Which ones"),
        honoured("driver", "With `cdi`, the ids are CDI names"),
        ignored("options", "A card comes with all that its CDI file names"),
    ])),
];

const ROLLOUT: &[Key] = &[
    honoured("parallelism", "Number of tasks replaced at once; 0 means all").of(ValueType::Number),
    honoured("delay", "Time between two replacements"),
    honoured("monitor", "Time to watch a new task for failures"),
    honoured("failure_action", "`pause`, `continue` or `rollback`; a failed rollback is paused instead"),
    honoured("max_failure_ratio", "Ratio of tasks that may fail, from 0 to 1"),
    honoured("order", "`stop-first` or `start-first`"),
];
