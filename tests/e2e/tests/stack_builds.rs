//! Tests a stack file that builds its images, and the commands that take the name of a stack.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Host, until};

    const FILE: &str = "\
services:
  web:
    build: {context: ./web, args: {GREETING: $WHO}}
    ports: ['8094:80']
    stop_grace_period: 1s
  job:
    build:
      dockerfile_inline: |
        FROM busybox
        CMD [\"sh\", \"-c\", \"echo job; exec sleep 1000\"]
    stop_grace_period: 1s
";
    const DOCKERFILE: &str = "\
FROM busybox
ARG GREETING
COPY page /data/index.html
RUN echo $GREETING >>/data/index.html
CMD [\"busybox\", \"httpd\", \"-f\", \"-h\", \"/data\"]
";

    #[test]
    fn a_stack_is_built_deployed_stopped_and_started() {
        let host = Host::started();
        host.import_busybox("busybox");
        let dir = host.path("shop");
        fs::create_dir_all(dir.join("web")).unwrap();
        for (name, text) in [
            ("compose.yml", FILE),
            (".env", "WHO=you\n"),
            ("web/Dockerfile", DOCKERFILE),
            ("web/page", "hello\n"),
        ] {
            fs::write(dir.join(name), text).unwrap();
        }
        let here = |words: &[&str]| {
            let mut command = host.command();
            let output = command.args(words).current_dir(&dir).output().unwrap();
            assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8(output.stdout).unwrap()
        };
        let refused = |words: &[&str]| {
            let output = host.command().args(words).current_dir(&dir).output().unwrap();
            assert!(!output.status.success(), "{words:?}");
            String::from_utf8(output.stderr).unwrap()
        };
        // Without a path, it is the images of the stack file; a directory comes before a service with its name.
        let built = here(&["build"]);
        assert!(built.contains("Building web") && built.contains("Building job"), "{built}");
        assert!(here(&["images"]).contains("shop-web"));
        let job = here(&["build", "--no-cache", "job"]);
        assert!(job.contains("Building job") && !job.contains("Building web"), "{job}");
        assert!(here(&["build", "web", "job"]).contains("Building web"));
        assert!(!here(&["build", "web"]).contains("Building web"));
        assert_eq!(here(&["build", "-q"]).matches("sha256:").count(), 2);
        assert!(
            refused(&["build", "-t", "name"])
                .contains("--tag is for an image that is built from a directory")
        );
        assert!(refused(&["build", "job", "other"]).contains("has no service 'other'"));
        let outside = host.skep(&["build"]).failed();
        assert!(outside.contains("this directory has no compose file"), "{outside}");
        assert!(outside.contains("skep build -t NAME ."), "{outside}");

        let page = || host.get(8094, "/").ok().map(|answer| answer.body);
        let shows = |text: &str| until("the page", || page().filter(|body| body == text));
        let first = here(&["up"]);
        assert!(first.contains("Building web") && first.contains("Creating service shop_web"), "{first}");
        shows("hello\nyou\n");
        let again = here(&["up"]);
        assert!(again.contains("CACHED") && again.contains("Service shop_web is unchanged"), "{again}");
        fs::write(dir.join("web/page"), "bye\n").unwrap();
        let changed = here(&["up"]);
        assert!(changed.contains("Updating service shop_web"), "{changed}");
        assert!(changed.contains("Service shop_job is unchanged"), "{changed}");
        shows("bye\nyou\n");

        assert!(host.skep(&["logs", "shop"]).ok().contains("| job\n"));
        host.skep(&["restart", "shop"]).ok();
        shows("bye\nyou\n");
        host.skep(&["stop", "shop"]).ok();
        until("nothing runs", || host.skep(&["ps", "-q"]).ok().is_empty().then_some(()));
        host.skep(&["start", "shop_web"]).ok();
        shows("bye\nyou\n");
        assert!(here(&["down"]).contains("Stack shop is gone"));
        assert!(host.skep(&["stop", "shop"]).failed().contains("No such container: shop"));
    }
}
