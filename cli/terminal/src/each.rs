//! Does the same for each name that a command was given.

use skep_client::Failure;

/// Runs `work` for each name, also after a failure. Prints all failures but the first one, which it returns.
pub async fn each<T>(
    names: &[T],
    mut work: impl AsyncFnMut(&T) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let mut last = Ok(());
    for name in names {
        let done = Box::pin(work(name)).await;
        if let Err(earlier) = std::mem::replace(&mut last, Ok(())) {
            last = Err(earlier);
        }
        match (done, &last) {
            (Ok(()), _) => {}
            (Err(failure), Ok(())) => last = Err(failure),
            (Err(failure), Err(_)) => crate::output::failure(&failure),
        }
    }
    last
}

/// The outcome of two parts of a command. If both have failed, the earlier failure is printed.
pub fn last_failure(earlier: Result<(), Failure>, later: Result<(), Failure>) -> Result<(), Failure> {
    if let (Err(failure), Err(_)) = (&earlier, &later) {
        crate::output::failure(failure);
    }
    later.and(earlier)
}
