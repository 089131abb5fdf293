//! `skep history` and `skep image history`.

use clap::{ArgAction, Args};
use skep_client::{Client, Failure, Query};
use skep_model::units::decimal_size;
use skep_rest::ImageStep;
use skep_terminal::output::{Listing, ListingFlags, Row, ago_seconds, ellipsis, short_id};

use super::created::moment;

/// Maximum length of an instruction in the table, in characters, as in Docker.
const INSTRUCTION_CHARS: usize = 45;
/// Docker's id for steps that have no image of their own.
const MISSING: &str = "<missing>";

/// Show the steps that built an image, newest first.
#[derive(Debug, Args)]
pub struct History {
    /// Print sizes and dates in human readable format.
    #[arg(
        short = 'H',
        long,
        value_name = "BOOL",
        action = ArgAction::Set,
        num_args = 0..=1,
        require_equals = true,
        default_value_t = true,
        default_missing_value = "true"
    )]
    human: bool,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    #[command(flatten)]
    listing: ListingFlags,
    /// Name or id.
    image: String,
}

impl History {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = format!("/images/{}/history", Query::segment(&self.image));
        let steps = client.get::<Option<Vec<ImageStep>>>(&path).await?.unwrap_or_default();
        let columns = &[
            ("IMAGE", "ID"),
            ("CREATED", "CreatedSince"),
            ("CREATED BY", "CreatedBy"),
            ("SIZE", "Size"),
            ("COMMENT", "Comment"),
        ];
        let rows = steps.iter().map(|step| self.row(step)).collect();
        Listing { columns, rows, identity: "ID" }.print(&self.listing.with_whole(self.no_trunc))
    }

    fn row(&self, step: &ImageStep) -> Row {
        let by = step.created_by.replace('\t', " ");
        let whole_id = self.no_trunc || step.id == MISSING;
        vec![
            ("ID", if whole_id { step.id.clone() } else { short_id(&step.id) }),
            ("CreatedSince", if self.human { ago_seconds(step.created) } else { moment(step.created) }),
            ("CreatedAt", moment(step.created)),
            ("CreatedBy", if self.no_trunc { by } else { ellipsis(&by, INSTRUCTION_CHARS) }),
            ("Size", if self.human { decimal_size(step.size) } else { step.size.to_string() }),
            ("Comment", step.comment.clone()),
        ]
    }
}
