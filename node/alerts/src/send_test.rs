//! Tests URLs, the wording of messages, and what a server on a port of the test gets.

use reqwest::Url;
use serde_json::Value;
use skep_model::{Alert, Channel, ClusterId, Content, Notice, Receiver, Timestamp};
use skep_runtime::Env;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use crate::mail::hello_name;
use crate::text::{text, title};
use crate::{channel_of, chat, discord, send};

fn notice(count: usize, said: &str) -> Notice {
    let alert = |number| Alert {
        place: format!("web{number}"),
        failed: format!("it said {said}"),
        cause: said.into(),
        fix: "mend it".into(),
        ..Alert::default()
    };
    Notice { id: "one".into(), swarm: ClusterId::new(1), alerts: (0..count).map(alert).collect() }
}

#[test]
fn the_channel_follows_from_the_url_unless_it_is_named() {
    for (url, format, channel) in [
        ("https://example.com/hook", "", Channel::Webhook),
        ("https://hooks.slack.com/services/a", "", Channel::Slack),
        ("https://discord.com/api/webhooks/1/a", "", Channel::Slack),
        ("https://canary.discordapp.com/api/webhooks/1/a", "", Channel::Slack),
        ("https://discord.com.example.com/hook", "", Channel::Webhook),
        ("https://ntfy.sh/night", "", Channel::Ntfy),
        ("https://example.com/ntfy/night", "ntfy", Channel::Ntfy),
        (
            "smtps://a%40b:c@example.com?from=a@example.com&to=b+c@example.com,d@example.com",
            "",
            Channel::Mail,
        ),
        ("http://example.com/ping", "heartbeat", Channel::Heartbeat),
    ] {
        assert_eq!(channel_of(url, format), Ok(channel), "{url}");
    }
}

#[test]
fn a_wrong_url_is_refused_without_being_quoted() {
    for (url, format, reason) in [
        ("hidden", "", "not valid"),
        ("hidden://hidden", "", "must begin with"),
        ("https://hidden/a#b", "", "%23"),
        ("https://hidden/", "ntfy", "topic"),
        ("https://hidden/", "hidden", "the format must be"),
        ("https://hidden/", "mail", "smtp://"),
        ("smtp://hidden?from=a@hidden&to=b@hidden", "slack", "https://"),
        ("smtp://hidden?from=a@hidden", "", "to=ADDRESS"),
        ("smtp://hidden?from=a@hidden&to=b@hidden%0D%0ABcc:c@hidden", "", "not a mail address"),
        ("smtp://hidden?hidden=1", "", "takes only"),
        ("smtp://a:hidden@hidden?from=a@hidden&to=b@hidden&tls=off", "", "without TLS"),
        (&format!("https://hidden/{}", "a".repeat(2048)), "", "longer"),
    ] {
        let error = channel_of(url, format).unwrap_err();
        assert!(error.contains(reason) && !error.contains("hidden"), "{url}: {error}");
    }
}

#[test]
fn a_long_message_loses_details_first_and_says_so() {
    let said = "ä".repeat(100);
    let [whole, short, cut] = [3, 12, 100].map(|count| text(&notice(count, &said), 3500));
    assert!(whole.matches("fix: mend it\n\n").count() == 3 && !whole.contains("skep "), "{whole}");
    assert!(short.contains("WARN web11: ") && short.contains("skep doctor"), "{short}");
    assert!(cut.contains(&format!("And {} more", 100 - cut.matches("WARN").count())), "{cut}");
    assert!(short.len() <= 3500 && cut.len() <= 3500);
    assert!(title(&notice(2, &said)).ends_with("ä... (and 1 more)"));
}

#[test]
fn open_problems_come_before_those_that_are_over() {
    let mut notice = notice(2, "no");
    notice.alerts[0].ended_at = Some(Timestamp::from_nanos(300_000_000_000));
    let wanted =
        "WARN web1: it said no\ncause: no\nfix: mend it\n\nRESOLVED web0: it said no\nlasted: 5 minutes\n\n";
    assert!(text(&notice, 3500).starts_with(wanted));
}

#[test]
fn colours_are_left_out() {
    assert!(text(&notice(1, "\x1b[1;31mno\x1b[0m db"), 1000).contains("cause: no db\n"));
}

#[test]
fn the_text_of_users_stays_text() {
    let notice = notice(1, "<!channel> <https://a|b> [a](b) @here &lt;\r\nBcc: a\u{202e} web@sha256:1");
    assert!(!title(&notice).contains(['\r', '\n', '\u{202e}']));
    let body = chat::slack(Url::parse("https://example.com").unwrap(), &notice, 3500).json.unwrap();
    let body: Value = serde_json::from_str(&body).unwrap();
    let text = body["text"].as_str().unwrap();
    assert!(["<", ">", "](", "@here", "\nBcc"].iter().all(|markup| !text.contains(markup)), "{text}");
    assert!(text.contains("&amp;lt;") && text.contains("web@sha256:1") && body["mrkdwn"] == false, "{text}");
}

/// The outcome of sending to a server that gives this answer.
async fn sent(channel: Channel, url: &str, answer: &str) -> Result<(), String> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = url.replace("HOST", &listener.local_addr().unwrap().to_string());
    let receiver = Receiver { channel, url: Content(url.into()), ..Receiver::default() };
    let serve = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        if channel != Channel::Mail {
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
        }
        stream.write_all(answer.as_bytes()).await.unwrap();
        stream.shutdown().await.unwrap();
        stream
    };
    let (env, notice) = (Env::real(), notice(1, "no"));
    tokio::join!(send(&env, &receiver, &notice), serve).0.map_err(|failure| failure.reason)
}

#[tokio::test]
async fn only_an_accepted_message_counts_and_no_error_quotes_the_url() {
    assert_eq!(sent(Channel::Webhook, "http://HOST/hidden", "HTTP/1.1 204 OK\r\n\r\n").await, Ok(()));
    let mail = "smtp://hidden:hidden@HOST?from=hidden@example.com&to=hidden@example.com";
    for (channel, url, answer, reason) in [
        (Channel::Slack, "http://HOST/hidden", "HTTP/1.1 404 hidden\r\n\r\nhidden", "404 Not Found"),
        (
            Channel::Heartbeat,
            "http://HOST/hidden",
            "HTTP/1.1 302 A\r\nlocation: /hidden\r\n\r\n",
            "redirects",
        ),
        (Channel::Ntfy, "http://HOST/hidden", "", "the connection failed"),
        (Channel::Webhook, "https://HOST/hidden", "hidden", "the connection failed"),
        (Channel::Mail, mail, "554 hidden\r\n", "answered 554"),
        (Channel::Mail, mail, "hidden\r\n", "not SMTP"),
        (Channel::Mail, mail, "220 a\r\n250-a\r\n250 AUTH PLAIN\r\n", "STARTTLS"),
    ] {
        let error = sent(channel, url, answer).await.unwrap_err();
        assert!(error.contains(reason) && !error.contains("hidden") && !error.contains("127."), "{error}");
    }
}

#[test]
fn discord_gets_plain_text_within_its_limit() {
    for (count, suffix) in [(1, ""), (30, "/slack"), (100, "/")] {
        let url = Url::parse(&format!("https://discord.com/api/webhooks/1/a{suffix}?thread_id=2")).unwrap();
        let request = discord::request(url, &notice(count, "``` @everyone"));
        assert_eq!(request.url.as_str(), "https://discord.com/api/webhooks/1/a?thread_id=2&wait=true");
        let body: Value = serde_json::from_str(&request.json.unwrap()).unwrap();
        let content = body["content"].as_str().unwrap();
        assert!(content.len() <= 2000 && content.matches('`').count() == 6, "{content}");
        assert!(body["allowed_mentions"]["parse"].as_array().unwrap().is_empty());
    }
}

#[tokio::test]
async fn a_message_that_is_too_long_for_its_server_is_shortened() {
    for (channel, refusal) in [(Channel::Slack, 400), (Channel::Ntfy, 413)] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/topic", listener.local_addr().unwrap());
        let receiver = Receiver { channel, url: Content(url.into()), ..Receiver::default() };
        let serve = async {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = Vec::new();
                while !request.ends_with(b"}") {
                    assert!(stream.read_buf(&mut request).await.unwrap() > 0);
                }
                let status = if request.len() > 2000 { refusal } else { 204 };
                stream.write_all(format!("HTTP/1.1 {status} X\r\n\r\n").as_bytes()).await.unwrap();
            }
        };
        let (env, notice) = (Env::real(), notice(100, "no"));
        tokio::select! {
            biased;
            outcome = send(&env, &receiver, &notice) => assert_eq!(outcome, Ok(())),
            () = serve => panic!("the server has stopped"),
        }
    }
}

#[tokio::test]
async fn mail_greets_with_a_fully_qualified_name() {
    assert_eq!(hello_name("one.example.org", "example.com").to_string(), "one.example.org");
    for hostname in ["one", "localhost.localdomain", "my host.lan"] {
        assert_eq!(hello_name(hostname, "example.com").to_string(), "example.com");
    }
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url =
        format!("smtp://{}?from=a@example.com&to=b@example.com&tls=off", listener.local_addr().unwrap());
    let receiver = Receiver { channel: Channel::Mail, url: Content(url.into()), ..Receiver::default() };
    let serve = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(b"220 a\r\n").await.unwrap();
        BufReader::new(stream).lines().next_line().await.unwrap().unwrap()
    };
    let (env, notice) = (Env::real(), notice(1, "no"));
    let (_, greeting) = tokio::join!(send(&env, &receiver, &notice), serve);
    assert!(greeting.starts_with("EHLO ") && !greeting.contains('['), "{greeting}");
}

#[tokio::test]
async fn a_closed_mailbox_is_reported_and_the_other_recipients_get_the_message() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let url = format!("smtp://{address}?from=a@example.com&to=ops@example.com,former@example.com&tls=off");
    let receiver = Receiver { channel: Channel::Mail, url: Content(url.into()), ..Receiver::default() };
    let mut delivered = 0;
    let serve = async {
        while let Ok((stream, _)) = listener.accept().await {
            let (reading, mut writing) = stream.into_split();
            writing.write_all(b"220 a\r\n").await.unwrap();
            let (mut lines, mut is_in_message) = (BufReader::new(reading).lines(), false);
            while let Ok(Some(line)) = lines.next_line().await {
                let answer = match line.as_str() {
                    "." => "250 taken\r\n",
                    _ if is_in_message => continue,
                    "DATA" => "354 go on\r\n",
                    line if line.contains("former@") => "550 5.2.1 former@example.com is closed\r\n",
                    _ => "250 fine\r\n",
                };
                is_in_message = line == "DATA";
                delivered += u32::from(line == ".");
                drop(writing.write_all(answer.as_bytes()).await);
            }
        }
    };
    let (env, notice) = (Env::real(), notice(1, "no"));
    let failure = tokio::select! {
        biased;
        outcome = send(&env, &receiver, &notice) => outcome.unwrap_err(),
        () = serve => panic!("the server has ended"),
    };
    assert_eq!((delivered, failure.reached_others), (1, true));
    let reason = failure.reason;
    assert!(
        reason.starts_with("address 2 of to=") && reason.contains("550 5.2.1") && !reason.contains("former"),
        "{reason}"
    );
}
