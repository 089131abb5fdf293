//! One row of the table of settings.

/// What is known about one field of a spec.
#[derive(Clone, Copy, Debug)]
pub struct SettingRow {
    /// The field's name, as in the paths of [`crate::Invalid`].
    pub field: &'static str,
    /// Its key in a Compose file, with dots between levels, below the key of the row that has it as a part. Empty if
    /// Compose has none, or if the parts have whole keys of their own.
    pub key: &'static str,
    pub json: JsonField,
    /// The first data format that stores it; none if the last release has it, or it is as old as its struct.
    pub format: Option<u32>,
    /// Whether its value may be a password.
    pub sensitive: bool,
    /// The flags that set it in any command, separated by spaces.
    pub flags: &'static str,
    /// The rows of the struct that it holds.
    pub parts: &'static [SettingRow],
}

/// Where a setting is in the JSON of a service, and of which type. A name with dots leads through objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JsonField {
    Text(&'static str),
    /// False is the default.
    Switch(&'static str),
    /// False differs from the default.
    OptionalSwitch(&'static str),
    /// 0 is the default.
    Number(&'static str),
    /// 0 differs from the default.
    OptionalNumber(&'static str),
    /// Nanoseconds; 0 is the default.
    Duration(&'static str),
    /// Nanoseconds; 0 differs from the default.
    OptionalDuration(&'static str),
    Bytes(&'static str),
    /// Billionths of a CPU.
    Cpus(&'static str),
    Ratio(&'static str),
    Percent(&'static str),
    /// A list of texts.
    List(&'static str),
    /// The words of a command line.
    Command(&'static str),
    /// A list of `NAME=value`.
    Variables(&'static str),
    /// Texts by name.
    Map(&'static str),
    /// A map, to which deploying a stack adds entries of its own.
    Labels(&'static str),
    /// An object with the row's parts.
    Object(&'static str),
    /// The row's parts are in the same object as its neighbours.
    Inline,
    /// A value whose structure differs from that in a Compose file.
    Custom(&'static str, Compound),
    /// It is rendered with another row, or Compose has no single key for it.
    Elsewhere,
}

/// The settings that are more than a value under another name, and so need code of their own to be rendered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compound {
    BackupSchedule,
    Configs,
    Dependencies,
    Devices,
    ExtraHosts,
    ForcedRestarts,
    GenericResources,
    Hooks,
    Mode,
    Mounts,
    Networks,
    Platforms,
    Ports,
    Preferences,
    PreStart,
    Privileges,
    ProjectFiles,
    RedirectPatterns,
    Routes,
    RouteSecret,
    Secrets,
    Swap,
    Ulimits,
    VolumePolicies,
}

impl JsonField {
    /// None if the row has no field of its own.
    pub const fn name(self) -> Option<&'static str> {
        match self {
            Self::Text(name)
            | Self::Switch(name)
            | Self::OptionalSwitch(name)
            | Self::Number(name)
            | Self::OptionalNumber(name)
            | Self::Duration(name)
            | Self::OptionalDuration(name)
            | Self::Bytes(name)
            | Self::Cpus(name)
            | Self::Ratio(name)
            | Self::Percent(name)
            | Self::List(name)
            | Self::Command(name)
            | Self::Variables(name)
            | Self::Map(name)
            | Self::Labels(name)
            | Self::Object(name)
            | Self::Custom(name, _) => Some(name),
            Self::Inline | Self::Elsewhere => None,
        }
    }
}

impl SettingRow {
    /// The rows that lead to the field at a path like `task.container.mounts[0].target`, as far as there are any. The
    /// path may leave out rows without a key: those of a standalone container do not begin with `task`.
    pub fn along(mut rows: &'static [Self], path: &str) -> Vec<&'static Self> {
        let mut found = Vec::new();
        for part in path.split('.') {
            let field = part.split('[').next().unwrap_or_default();
            let Some(row) = Self::find(rows, field) else { break };
            found.push(row);
            rows = row.parts;
        }
        found
    }

    fn find(rows: &'static [Self], field: &str) -> Option<&'static Self> {
        let within =
            || rows.iter().filter(|row| row.key.is_empty()).find_map(|row| Self::find(row.parts, field));
        rows.iter().find(|row| row.field == field).or_else(within)
    }

    /// The newest format that any of these rows or their parts names, or `least` if that is newer.
    pub const fn newest_format(mut rows: &[Self], mut least: u32) -> u32 {
        while let [row, rest @ ..] = rows {
            if let Some(format) = row.format
                && format > least
            {
                least = format;
            }
            least = Self::newest_format(row.parts, least);
            rows = rest;
        }
        least
    }

    /// How many of these rows and their parts name a format.
    pub const fn count_with_format(mut rows: &[Self]) -> usize {
        let mut count = 0;
        while let [row, rest @ ..] = rows {
            count += row.format.is_some() as usize + Self::count_with_format(row.parts);
            rows = rest;
        }
        count
    }
}
