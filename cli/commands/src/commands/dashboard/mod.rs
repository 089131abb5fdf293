//! `skep dashboard`: a web server on loopback, between a browser and the daemon's API.
//!
//! | file         | content |
//! |--------------|---|
//! | `command.rs` | the flags, the port, and the address for the browser |
//! | `router.rs`  | all that the page can ask; nothing else reaches the daemon |
//! | `guard.rs`   | who is let in |
//! | `assets.rs`  | the files of the page, which are in `page` |
//! | `answer.rs`  | errors and streams as answers |
//! | `reads.rs`   | what the page shows |
//! | `actions.rs` | changes to services and nodes |
//! | `pasted.rs`  | plans and deploys a pasted stack file |
//! | `stack_file.rs` | writes the file of a running stack |
//! | `shell.rs`   | a shell in a task; `screen.rs`: what it shows |

mod actions;
mod answer;
mod assets;
mod command;
mod guard;
mod pasted;
mod reads;
mod router;
mod screen;
mod shell;
mod stack_file;

pub(crate) use command::Dashboard;
