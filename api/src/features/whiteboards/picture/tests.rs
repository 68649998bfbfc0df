use proptest::test_runner::{Config as ProptestConfig, RngSeed};
use quick_xml::Reader;
use quick_xml::events::Event;
use serde_json::{Value, json};

use super::*;

/// An element as the web client sends it.
fn element(kind: &str, id: &str, fields: Value) -> Value {
    let mut element = json!({
        "id": id, "type": kind, "x": 10, "y": 20, "width": 100, "height": 50, "angle": 0, "strokeColor": "#1e1e1e",
        "backgroundColor": "transparent", "fillStyle": "solid", "strokeWidth": 2, "strokeStyle": "solid", "roughness": 1,
        "opacity": 100, "groupIds": [], "frameId": null, "index": "a0", "roundness": null, "seed": 1_190_203_452,
        "version": 12, "versionNonce": 1_004_321_981, "isDeleted": false, "boundElements": null,
        "updated": 1_766_400_000_000_u64, "link": null, "locked": false
    });
    let Value::Object(fields) = fields else { panic!("{fields} are no fields") };
    element.as_object_mut().expect("an object").extend(fields);
    element
}

fn text(id: &str, text: &str, fields: Value) -> Value {
    let mut element = element("text", id, fields);
    let more = json!({
        "text": text, "originalText": text, "fontSize": 20, "fontFamily": 5, "textAlign": "left", "verticalAlign": "top",
        "lineHeight": 1.25, "autoResize": true, "containerId": element.get("containerId")
    });
    for (name, value) in more.as_object().expect("an object") {
        element[name] = value.clone();
    }
    element
}

fn parts(elements: &[Value]) -> Vec<Part> {
    let image_type = |id: &str| (id == "file_1").then_some("image/png");
    let font_files = |font: &Font| font.file.map(|_| Cow::Borrowed(&b"font"[..])).into_iter().collect();
    let resources = Resources { image_type: Box::new(image_type), font_files };
    draw("Ideas & <plans>", elements.len(), |position| Some(elements[position].to_string().into()), resources).collect()
}

/// The picture as text, with the ids of images in place of their content.
fn svg(elements: &[Value]) -> String {
    let text = |part| match part {
        Part::Text(text) => String::from_utf8(text).expect("UTF-8"),
        Part::Image(id) => id,
    };
    parts(elements).into_iter().map(text).collect()
}

/// Everything after the white page.
fn drawn(elements: &[Value]) -> String {
    let svg = svg(elements);
    let (_, drawn) = svg.split_once("fill=\"#ffffff\"/>").expect("a page");
    drawn.trim_end_matches("</svg>").to_owned()
}

fn view_box(elements: &[Value]) -> String {
    let svg = svg(elements);
    svg.split("viewBox=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("a box").to_owned()
}

/// Asserts that an SVG is well-formed, runs no scripts and loads no resources.
fn check(svg: &str) {
    const NAMES: [&str; 18] = [
        "svg", "title", "style", "defs", "rect", "g", "a", "path", "ellipse", "circle", "text", "tspan", "image",
        "use", "pattern", "clipPath", "line", "polygon",
    ];
    let mut reader = Reader::from_str(svg);
    let mut depth = 0;
    loop {
        let event = reader.read_event().expect("complete XML");
        if matches!(event, Event::Eof) {
            break;
        }
        depth -= i32::from(matches!(event, Event::End(_)));
        let (Event::Start(tag) | Event::Empty(tag)) = &event else { continue };
        depth += i32::from(matches!(event, Event::Start(_)));
        let name = tag.name().as_ref().to_owned();
        assert!(NAMES.contains(&name.as_str()), "{name}");
        for attribute in tag.attributes() {
            let attribute = attribute.expect("an attribute");
            let (key, value) = (attribute.key.into_inner(), attribute.value);
            assert!(!key.starts_with("on") && !value.contains("NaN") && !value.contains("inf"), "{key}={value}");
            let is_harmless = match name.as_str() {
                "a" => value.starts_with("https://") || value.starts_with("mailto:"),
                _ => value.starts_with('#') || value.starts_with("data:image/png;base64,"),
            };
            assert!(key != "href" || is_harmless, "{name} {key}={value}");
            assert!(!value.contains("url(") || value.starts_with("url(#"), "{key}={value}");
        }
    }
    assert_eq!(depth, 0);
}

#[test]
fn shapes_have_their_colours_lines_and_places() {
    let table = [
        (
            element("rectangle", "a", json!({"backgroundColor": "#a5d8ff", "roundness": {"type": 3}, "angle": 0.5})),
            "<rect transform=\"translate(10 20) rotate(28.65 50 25)\" width=\"100\" height=\"50\" rx=\"12.5\" \
             fill=\"#a5d8ff\" stroke=\"#1e1e1e\" stroke-width=\"2\"/>",
        ),
        (
            element("diamond", "a", json!({"strokeColor": "red", "strokeStyle": "dashed", "opacity": 40})),
            "<path transform=\"translate(10 20)\" opacity=\"0.4\" d=\"M50 0L100 25L50 50L0 25Z\" stroke=\"#ff0000\" \
             stroke-width=\"2\" stroke-dasharray=\"8 10\"/>",
        ),
        (
            element("ellipse", "a", json!({"backgroundColor": "rgba(0, 0, 255, 0.2)", "strokeColor": "transparent"})),
            "<ellipse transform=\"translate(10 20)\" cx=\"50\" cy=\"25\" rx=\"50\" ry=\"25\" fill=\"#0000ff\" \
             fill-opacity=\"0.2\"/>",
        ),
        (
            element("line", "a", json!({"points": [[0, 0], [100, 50]], "startArrowhead": null, "endArrowhead": null})),
            "<g transform=\"translate(10 20)\"><path d=\"M0 0L100 50\" stroke=\"#1e1e1e\" stroke-width=\"2\"/></g>",
        ),
        (
            element("arrow", "a", json!({"points": [[0, 0], [100, 0]], "startArrowhead": null, "endArrowhead": "bar"})),
            "<g transform=\"translate(10 20)\"><path d=\"M0 0L100 0\" stroke=\"#1e1e1e\" stroke-width=\"2\"/>\
             <path d=\"M100 15L100 -15\" stroke=\"#1e1e1e\" stroke-width=\"2\"/></g>",
        ),
    ];
    for (element, expected) in table {
        assert_eq!(drawn(&[element]), expected);
    }
}

#[test]
fn hatched_shapes_share_their_patterns() {
    let hatched = |id, style| element("rectangle", id, json!({"backgroundColor": "#ffc9c9", "fillStyle": style}));
    let svg = svg(&[hatched("a", "hachure"), hatched("b", "hachure"), hatched("c", "cross-hatch")]);
    assert_eq!(svg.matches("<pattern").count(), 2);
    assert_eq!(svg.matches("fill=\"url(#hatching-1)\"").count(), 2);
    check(&svg);
}

#[test]
fn a_pen_draws_wider_lines_where_it_is_pressed() {
    let points: Vec<[u32; 2]> = (0..20).map(|index| [index * 10, 0]).collect();
    let height = |pressure: f64| {
        let pressures = vec![pressure; points.len()];
        let stroke = json!({"points": points, "pressures": pressures, "simulatePressure": false});
        let drawn = drawn(&[element("freedraw", "a", stroke)]);
        let numbers = drawn.split(['M', 'Q', 'Z', ' ', '"']).filter_map(|text| text.parse::<f64>().ok());
        numbers.fold(0.0, |least: f64, number| least.min(number)).abs()
    };
    assert!(height(0.1) > 1.0 && height(0.9) > 1.5 * height(0.1), "{} {}", height(0.1), height(0.9));
    let point = element("freedraw", "a", json!({"points": [[0, 0]], "pressures": [], "simulatePressure": true}));
    assert!(drawn(&[point]).contains("Q"), "a point is visible, too");
}

#[test]
fn texts_have_lines_fonts_and_directions() {
    let svg = svg(&[text("a", "one\n  two & <b>", json!({})), text("b", "שלום", json!({"y": 90}))]);
    assert!(svg.contains("<title>Ideas &amp; &lt;plans&gt;</title>"), "{svg}");
    assert!(
        svg.contains("<tspan x=\"0\" y=\"17.62\">one</tspan><tspan x=\"0\" y=\"42.62\">  two &amp; &lt;b&gt;</tspan>"),
        "{svg}"
    );
    assert_eq!(svg.matches("@font-face{font-family:Excalifont;").count(), 1);
    assert_eq!(svg.matches("direction=\"rtl\"").count(), 1);
    check(&svg);
}

#[test]
fn texts_are_drawn_with_their_shape_and_divide_their_arrow() {
    let label = text("label", "yes", json!({"containerId": "arrow", "x": 900, "width": 40, "height": 25}));
    let arrow = element("arrow", "arrow", json!({"points": [[0, 0], [200, 0]], "endArrowhead": null}));
    let drawn = drawn(&[label.clone(), arrow, element("ellipse", "above", json!({}))]);
    let places = ["<path", "yes", "<ellipse"].map(|text| drawn.find(text));
    assert!(places.is_sorted() && places[0].is_some(), "{drawn}");
    assert!(drawn.contains("clip-path=\"url(#clip-1)\"") && drawn.contains("translate(90 7.5)"), "{drawn}");
    assert!(self::drawn(&[label]).contains("yes"), "also if its shape was deleted");
}

#[test]
fn deleted_and_wrong_elements_are_left_out() {
    let wrong = [
        element("rectangle", "a", json!({"isDeleted": true})),
        element("rectangle", "a", json!({"x": "left"})),
        element("rectangle", "a", json!({"x": 1e300})),
        element("freedraw", "a", json!({})),
        element("line", "a", json!({"points": [[0]]})),
        element("line", "a", json!({"points": [[0, 0]]})),
        element("text", "a", json!({"text": 5})),
        element("iframe", "a", json!({"link": "https://example.com"})),
        json!({"id": "a"}),
        Value::Null,
    ];
    assert_eq!(drawn(&wrong), "");
    assert_eq!(view_box(&wrong), "-20 -20 40 40");
}

#[test]
fn the_page_has_room_for_everything_that_is_visible() {
    let upright = json!({"angle": std::f64::consts::FRAC_PI_2});
    assert_eq!(view_box(&[element("rectangle", "a", json!({}))]), "-11 -1 142 92");
    assert_eq!(view_box(&[element("rectangle", "a", upright)]), "14 -26 92 142");
    let frame = element("frame", "frame", json!({"name": null, "width": 200}));
    let outside = element("rectangle", "a", json!({"x": 5000, "frameId": "frame"}));
    assert_eq!(view_box(&[outside.clone(), frame.clone()]), "-10 -20 240 110");
    let drawn = drawn(&[outside, frame]);
    assert!(drawn.starts_with("<g clip-path=\"url(#frame-1)\"><rect") && drawn.contains(">Frame<"), "{drawn}");
}

#[test]
fn groups_stay_together() {
    let member = |id, groups: &[&str]| element("rectangle", id, json!({"groupIds": groups}));
    let drawn = drawn(&[member("a", &["in", "out"]), member("b", &["out"]), member("c", &[]), member("d", &["else"])]);
    let tags: Vec<&str> =
        drawn.split('<').skip(1).map(|tag| tag.split([' ', '>']).next().unwrap_or_default()).collect();
    assert_eq!(tags, ["g", "rect", "rect", "/g", "rect", "g", "rect", "/g"]);
}

#[test]
fn each_image_is_in_the_file_once() {
    let image =
        |id, file| element("image", id, json!({"fileId": file, "scale": [-1, 1], "status": "saved", "crop": null}));
    let elements = [image("a", "file_1"), image("b", "file_1"), image("c", "file_2")];
    let parts = parts(&elements);
    assert_eq!(parts.iter().filter(|part| matches!(part, Part::Image(_))).count(), 1);
    let [.., Part::Text(start), Part::Image(id), Part::Text(end), _] = &parts[..] else { panic!("{parts:?}") };
    assert_eq!(id, "file_1");
    assert!(start.ends_with(b"href=\"data:image/png;base64,") && end.starts_with(b"\"/>"));
    let svg = svg(&elements);
    assert_eq!(svg.matches("<use href=\"#image-1\" transform=\"translate(100 0) scale(-1 1) ").count(), 2);
    assert_eq!(svg.matches("fill=\"#e9ecef\"").count(), 1);
    check(&svg);
}

#[test]
fn user_input_stays_plain_text() {
    const HOSTILE: [&str; 9] = [
        "\"/><script>alert(1)</script>",
        "red\" onload=\"alert(1)",
        "url(https://example.com/a.svg#a)",
        "javascript:alert(1)",
        "data:text/html,<script>alert(1)</script>",
        "]]></style></svg><svg onload=alert(1)>",
        "&lt;b&gt; &x; \u{0}\u{8}\u{b}\u{ffff}\u{202e}",
        "file:///etc/passwd",
        "#ff0000;background:url(//example.com)",
    ];
    const FIELDS: [&str; 15] = [
        "id",
        "strokeColor",
        "backgroundColor",
        "fillStyle",
        "strokeStyle",
        "text",
        "link",
        "name",
        "frameId",
        "containerId",
        "fileId",
        "textAlign",
        "startArrowhead",
        "endArrowhead",
        "groupIds",
    ];
    let kinds = ["rectangle", "diamond", "ellipse", "line", "arrow", "freedraw", "text", "image", "frame"];
    let mut elements = Vec::new();
    for (kind, hostile) in kinds.iter().flat_map(|kind| HOSTILE.map(|hostile| (kind, hostile))) {
        let mut one = element(kind, "a", json!({"points": [[0, 0], [9, 9], [0, 0]]}));
        for field in FIELDS {
            one[field] = if field == "groupIds" { json!([hostile]) } else { json!(hostile) };
        }
        elements.push(one);
    }
    let svg = svg(&elements);
    check(&svg);
    assert!(svg.contains("&lt;script&gt;alert(1)&lt;/script&gt;"), "texts are shown as they are");
}

#[test]
fn links_are_those_that_people_can_follow() {
    let href = |link: &str| {
        let drawn = drawn(&[element("rectangle", "a", json!({"link": link}))]);
        drawn.strip_prefix("<a href=\"").and_then(|rest| rest.split('"').next()).map(str::to_owned)
    };
    for (link, expected) in [
        (" https://example.com/?a=1&b=2 ", Some("https://example.com/?a=1&amp;b=2")),
        ("example.com/plan", Some("https://example.com/plan")),
        ("mailto:ada@example.com", Some("mailto:ada@example.com")),
        ("JavaScript:alert(1)", None),
        ("see below", None),
        ("", None),
    ] {
        assert_eq!(href(link).as_deref(), expected, "{link}");
    }
}

#[test]
fn the_file_grows_with_the_whiteboard_and_no_faster() {
    let size = |count: u32| {
        let one = |index: u32| {
            let (id, container) = (index.to_string(), (!index.is_multiple_of(2)).then(|| (index - 1).to_string()));
            let fields =
                json!({"x": index % 100, "containerId": container, "frameId": "0", "backgroundColor": "#ffc9c9"});
            match index % 4 {
                0 => element("rectangle", &id, fields),
                2 => element("arrow", &id, json!({"points": [[0, 0], [50, 9]], "fillStyle": "hachure"})),
                _ => text(&id, "label", fields),
            }
        };
        svg(&(0..count).map(one).collect::<Vec<_>>()).len()
    };
    let (small, large) = (size(1_000), size(4_000));
    assert!(large < small * 9 / 2, "{small} and {large} bytes");
}

#[test]
fn no_line_is_ten_times_as_large_in_the_picture() {
    let zigzag = [[0, 0], [9, 9], [0, 9], [9, 0]].repeat(5_400);
    for fields in [
        json!({"type": "freedraw"}),
        json!({"type": "freedraw", "strokeWidth": 1000, "backgroundColor": "red"}),
        json!({"type": "line", "roundness": {"type": 2}}),
        json!({"type": "arrow", "elbowed": true}),
    ] {
        let mut line = element("line", "a", fields.clone());
        line["points"] = json!(zigzag);
        let (drawn, svg) = (line.to_string().len(), svg(&[line]));
        assert!(drawn < svg.len() * 2 && svg.len() < drawn * 10, "{fields}: {drawn} bytes become {}", svg.len());
        check(&svg);
    }
}

#[test]
fn handwriting_keeps_its_varying_width() {
    let point = |step: u32| {
        let time = f64::from(step) / 3.0;
        [(time * 4.0 + 20.0 * time.cos()).round(), (30.0 * time.sin()).round()]
    };
    let loops: Vec<[f64; 2]> = (0..2_500).map(point).collect();
    let drawn = drawn(&[element("freedraw", "a", json!({"points": loops, "simulatePressure": true}))]);
    assert!(drawn.contains('Q') && !drawn.contains("stroke-width"), "an outline, not a line of one width");
}

proptest::proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_numbers_break_a_picture(
        numbers in proptest::collection::vec(proptest::num::f64::ANY, 24),
        kind in "rectangle|diamond|ellipse|line|arrow|freedraw|text|image|frame",
        style in "hachure|cross-hatch|solid",
        arrowhead in "arrow|bar|dot|triangle|diamond|crowfoot_one_or_many",
    ) {
        // Most random numbers are too large to draw, so these values are kept within range.
        let at = |index: usize| if index.is_multiple_of(2) { numbers[index] % 1e6 } else { numbers[index].signum() * 1e-9 };
        let crop = json!({
            "x": at(0), "y": at(1), "width": at(2), "height": at(3), "naturalWidth": at(4), "naturalHeight": at(5),
        });
        let fields = json!({
            "x": at(0), "y": at(1), "width": at(2), "height": at(3), "angle": at(4), "opacity": at(5), "strokeWidth": at(6),
            "fontSize": at(7), "lineHeight": at(8), "roundness": {"type": 3, "value": at(9)}, "fillStyle": style,
            "points": [[at(10), at(11)], [at(12), at(13)], [at(12), at(13)], [at(14), at(15)]], "pressures": [at(16), at(17)],
            "fileId": "file_1", "scale": [at(18), at(19)], "crop": crop, "text": "a\nb", "startArrowhead": arrowhead,
            "elbowed": at(20) > 0.0, "backgroundColor": "#ffc9c9",
        });
        check(&svg(&[element(&kind, "a", fields)]));
    }
}
